import type { ExpressionFilterRule } from "../../config/subtask-config.ts";

export const ruleExpressions = (rule: ExpressionFilterRule): string[] =>
  [rule.insertValueExpr, rule.updateOldValueExpr, rule.updateNewValueExpr, rule.deleteValueExpr].filter((text) => text !== "");

/** All its expressions. */
export const ruleText = (rule: ExpressionFilterRule): string => ruleExpressions(rule).join();

/** Also true if the name is only a word in a string. */
export function mayReadColumn(rule: ExpressionFilterRule, column: string): boolean {
  const [text, name] = [ruleText(rule).toLowerCase(), column.toLowerCase()];
  return text.includes(`\`${name.replaceAll("`", "``")}\``) || text.split(/[^\w$\u0080-\uffff]+/).includes(name);
}
