/** Time zones of tasks. */
import { dmErrors } from "../errors.ts";

const offsetPattern = /^([+-])(\d{1,2}):(\d{2})$/;

/** Ambiguous abbreviations: the runtime reads CST as Chicago, but a user in Shanghai means China. */
const ambiguous = new Set("ACT AET AGT ART AST BET BST CAT CNT CST CTT EAT ECT IET IST JST MIT NET NST PLT PNT PRT PST SST VST".split(" "));

const advice = "write a place or an offset, such as `Asia/Shanghai` or `+08:00`";

/** Throws 20008. `SYSTEM` and `Local` mean something else on every machine. */
export function checkTimezone(timezone: string): void {
  if (timezone === "") return;
  if (/^(system|local)$/i.test(timezone)) throw dmErrors.timezone(["'SYSTEM' or 'Local' time_zone is not supported"]);
  if (ambiguous.has(timezone.toUpperCase())) throw dmErrors.timezone([`time_zone ${timezone} is ambiguous; ${advice}`]);
  const offset = offsetPattern.exec(timezone);
  if (offset !== null) {
    const minutes = (Number(offset[2]) * 60 + Number(offset[3])) * (offset[1] === "-" ? -1 : 1);
    if (Number(offset[3]) > 59 || minutes < -(12 * 60 + 59) || minutes > 14 * 60)
      throw dmErrors.timezone([`time_zone ${timezone} is out of the range -12:59 … +14:00`]);
    return;
  }
  if (/^[+-]/.test(timezone) || !isPlace(timezone)) throw dmErrors.timezone([`time_zone ${timezone} is not known; ${advice}`]);
}

function isPlace(name: string): boolean {
  try {
    Intl.DateTimeFormat("en", { timeZone: name });
    return true;
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}
