import {
  type Aggregate,
  aggregate,
  call,
  cast,
  commonType,
  decimalType,
  doubleType,
  type Expression,
  isAggregateName,
  isNumeric,
  isTemporal,
  notSupported,
  unsignedType,
} from "@skein/expression";
import type { Ast } from "@skein/mysql";
import { sameName } from "../../catalog/table.ts";
import { planErrors } from "../errors.ts";
import { areSame, integer, isSame, sqlNull } from "../expressions.ts";
import { type Logical, ownExpressions, sorted } from "../logical.ts";
import { ascending, type FrameEdge, type OrderKey, type WindowCall } from "../nodes.ts";
import type { Block } from "./block.ts";
import { bindScalar, type Site } from "./scalar.ts";
import { repeatedName } from "./scope.ts";

interface Window {
  readonly partition: readonly Expression[];
  readonly order: readonly OrderKey[];
  readonly calls: WindowCall[];
}

const defaultFrame: Ast.Frame = { unit: "range", start: { kind: "unboundedPreceding" }, end: { kind: "currentRow" } };
const boundOrder = ["unboundedPreceding", "preceding", "currentRow", "following", "unboundedFollowing"];

/** Collects the window functions of a query. Those with the same partition and order share one sort. */
export class Windows {
  readonly #block: Block;
  readonly #named: Ast.Select["windows"];
  readonly #windows: Window[] = [];

  constructor(block: Block, named: Ast.Select["windows"]) {
    const repeated = repeatedName(named.map(({ name }) => name));
    if (repeated !== undefined) throw planErrors.duplicateWindow(repeated);
    for (const _ of named) block.steps.count();
    this.#block = block;
    this.#named = named;
  }

  get results(): number[] {
    return this.#windows.flatMap((window) => window.calls.map(({ id }) => id));
  }

  bind(ast: Ast.Call, over: Ast.Window, site: Site): Expression {
    if (ast.distinct || ast.name === "group_concat") throw notSupported("DISTINCT or GROUP_CONCAT in a window function");
    const { partitionBy, orderBy, frame = defaultFrame } = this.#inherit(over, []);
    const bindKey = (key: Ast.Expression) => this.#block.evaluateOnce(bindScalar(key, site));
    const order = orderBy.map(({ expression, descending }) => ({ expression: bindKey(expression), descending }));
    const bound = windowFunction(ast.name, ast.args.map(bindKey));
    const window = this.#windowFor(partitionBy.map(bindKey), order);
    const result = this.#block.environment.statement.newColumn(bound.type);
    window.calls.push({ id: result.index, function: bound, ...bindFrame(frame, order, site) });
    return result;
  }

  attach(rows: Logical): Logical {
    return this.#windows.reduce((input, window): Logical => {
      const node = { kind: "window", input, ...window } as const;
      const provided = this.#block.steps.provide(input, ownExpressions(node));
      return { ...node, input: sorted(provided, [...window.partition.map(ascending), ...window.order]) };
    }, rows);
  }

  #windowFor(partition: readonly Expression[], order: readonly OrderKey[]): Window {
    const isSameKey = (key: OrderKey, at: number) =>
      key.descending === order[at]?.descending && isSame(key.expression, order[at].expression);
    const found = this.#windows.find(
      (other) => areSame(other.partition, partition) && other.order.length === order.length && other.order.every(isSameKey),
    );
    if (found !== undefined) return found;
    this.#block.steps.count();
    const window = { partition, order, calls: [] };
    this.#windows.push(window);
    return window;
  }

  #inherit(window: Ast.Window, heirs: readonly Ast.Window[]): Ast.Window {
    const name = window.base;
    if (name === undefined) return window;
    const named = this.#named.find((each) => sameName(each.name, name))?.window;
    if (named === undefined) throw planErrors.unknownWindow(name);
    if (heirs.includes(named)) throw planErrors.circularWindow(name);
    const base = this.#inherit(named, [...heirs, named]);
    if (window.partitionBy.length > 0 || (window.orderBy.length > 0 && base.orderBy.length > 0) || (window.frame && base.frame))
      throw planErrors.windowOverride(name);
    return { ...base, orderBy: [...base.orderBy, ...window.orderBy], frame: window.frame ?? base.frame };
  }
}

const isFixed = ({ kind }: Expression): boolean => kind === "constant" || kind === "parameter";

function windowFunction(name: string, args: readonly Expression[]): Aggregate {
  if (isAggregateName(name)) return aggregate(name, args);
  const [value = sqlNull, distance = integer(1), fallback = sqlNull] = args;
  const checked = (isValid: boolean, type: Aggregate["type"], boundArgs = args) => {
    if (!isValid) throw planErrors.wrongArguments(name);
    return { name, type, args: boundArgs };
  };
  switch (name) {
    case "row_number":
    case "rank":
    case "dense_rank":
      return checked(args.length === 0, unsignedType);
    case "percent_rank":
    case "cume_dist":
      return checked(args.length === 0, doubleType);
    case "ntile":
      return checked(args.length === 1 && isFixed(value), unsignedType);
    case "first_value":
    case "last_value":
      return checked(args.length === 1, value.type);
    case "nth_value":
      return checked(args.length === 2 && isFixed(distance), value.type);
    case "lag":
    case "lead": {
      const type = commonType([value.type, fallback.type], name);
      return checked(args.length >= 1 && args.length <= 3 && isFixed(distance), type, [cast(value, type), distance, cast(fallback, type)]);
    }
    default:
      throw notSupported(`${name.toUpperCase()}() as a window function`);
  }
}

function bindFrame({ unit, start, end }: Ast.Frame, order: readonly OrderKey[], site: Site): Pick<WindowCall, "start" | "end"> {
  const isBackwards = boundOrder.indexOf(start.kind) > boundOrder.indexOf(end.kind);
  if (isBackwards || start.kind === "unboundedFollowing" || end.kind === "unboundedPreceding") throw planErrors.invalidFrame();
  return { start: bindEdge(start, unit, order, site), end: bindEdge(end, unit, order, site) };
}

function bindEdge(bound: Ast.FrameBound, unit: Ast.Frame["unit"], order: readonly OrderKey[], site: Site): FrameEdge {
  if (bound.kind === "currentRow") return unit === "range" ? { kind: "peers" } : { kind: "rows", direction: 1, expression: integer(0) };
  if (!("offset" in bound)) return { kind: "unbounded" };
  const offset = bindScalar(bound.offset, site);
  const interval = bound.intervalUnit && bindScalar(bound.intervalUnit, site);
  const hasWrongType = interval === undefined ? offset.kind === "constant" && !isNumeric(offset.type) : unit === "rows";
  if (!isFixed(offset) || hasWrongType || (offset.kind === "constant" && (offset.value === null || `${offset.value}`.startsWith("-"))))
    throw planErrors.invalidFrame();
  const isFollowing = bound.kind === "following";
  if (unit === "rows") return { kind: "rows", direction: isFollowing ? 1 : -1, expression: offset };
  const [key] = order;
  if (key === undefined || order.length > 1 || !(interval ? isTemporal : isNumeric)(key.expression.type))
    throw planErrors.rangeNeedsNumber();
  if (interval !== undefined)
    return {
      kind: "value",
      expression: call(isFollowing === key.descending ? "date_sub" : "date_add", [key.expression, offset, interval]),
    };
  // The edge may lie outside the range of an integer column, such as below an unsigned 0.
  const current = key.expression.type.kind === "integer" ? cast(key.expression, decimalType(20, 0)) : key.expression;
  return { kind: "value", expression: call(isFollowing === key.descending ? "-" : "+", [current, offset]) };
}
