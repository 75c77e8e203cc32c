/** SP_SET_PARA_VALUE changes dm.ini on every running node. */
import { causeText } from "@skein/base";
import { sameName } from "../config/ini.ts";
import type { Tool } from "../config/tool.ts";
import { type DmIni, type ParameterName, parameterNames, parameters } from "../database/dm-ini.ts";
import { errors, type Failure, failureOf } from "../errors.ts";
import { serverErrors } from "./errors.ts";

export interface ParameterChange {
  readonly name: ParameterName;
  readonly value: number;
}

export function checkedChange(scope: number, written: string, value: number): ParameterChange {
  const name = parameterNames.find((known) => sameName(known, written));
  if (name === undefined) throw serverErrors.unknownParameter(written);
  if (scope !== 2) throw serverErrors.staticParameter(name);
  const { min, max } = parameters[name];
  if (!Number.isInteger(value) || value < min || value > max)
    throw errors.badInteger("SP_SET_PARA_VALUE", name, `${value}`, `${min}..${max}`);
  return { name, value };
}

/** Keeps the file's layout and encoding. Returns its failure as data, which can be sent to the node that asked. */
export async function storeParameter({ world }: Tool, ini: DmIni, { name, value }: ParameterChange): Promise<Failure | null> {
  const line = new RegExp(`^([ \\t]*${name}[ \\t]*=[ \\t]*)[^\\s#]*`, "gim");
  try {
    const before = Buffer.from(await world.disk.readFile(ini.file)).toString("latin1");
    const after = line.test(before) ? before.replace(line, (_, start: string) => `${start}${value}`) : `${before}\n${name} = ${value}\n`;
    await world.disk.writeFileAtomic(ini.file, Buffer.from(after, "latin1"), { mode: 0o640 });
    return null;
  } catch (error) {
    return failureOf(errors.cannotOpen(`${ini.instanceName}:${ini.file}`, causeText(error)));
  }
}
