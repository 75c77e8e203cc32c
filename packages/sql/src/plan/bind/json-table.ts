import { bigintType, call, type Expression, jsonCell, jsonMatches, jsonType, sqlTypeOf, stringLiteral } from "@skein/expression";
import type { Ast } from "@skein/mysql";
import { integer, isNull } from "../expressions.ts";
import { Block } from "./block.ts";
import type { Environment, Relation } from "./environment.ts";
import { bindScalar } from "./scalar.ts";

/** `environment.outer` includes the tables before it. */
export function bindJsonTable({ document, path, columns }: Ast.JsonTable, environment: Environment): Relation {
  const { planning, statement, outer } = environment;
  const block = new Block(environment);
  const array = jsonMatches(bindScalar(document, { planning, scope: outer, clause: "a table function argument" }), path);
  const [number, element] = [statement.newColumn(bigintType), statement.newColumn(jsonType)];
  const valueOf = (column: Ast.JsonTableColumn): Expression => {
    if (column.kind === "ordinality") return number;
    const found = call("json_extract", [element, stringLiteral(column.path)]);
    return jsonCell(column.kind === "exists" ? call("if", [isNull(found), integer(0), integer(1)]) : found, sqlTypeOf(column.type));
  };
  const fields = columns.map((column) => ({ name: column.name, expression: valueOf(column) }));
  return block.finish({ kind: "elements", array, columns: [number.index, element.index] }, fields);
}
