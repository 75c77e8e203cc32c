/** The statements that dmserver has besides MySQL's. */
import { decodeUtf8 } from "@skein/expression";
import { type ByteString, createLexer } from "@skein/mysql";
import type { Mode } from "../database/control-file.ts";
import type { MemberHealth } from "../member/member.ts";

type Token = ReturnType<ReturnType<typeof createLexer>["next"]>;

export interface LogFileRequest {
  readonly path: string;
  readonly sizeMb: number;
}

export type Command =
  | { readonly kind: "resizeLog"; readonly file: LogFileRequest }
  | { readonly kind: "renameLogs"; readonly from: readonly string[]; readonly to: readonly string[] }
  | { readonly kind: "addNodeLogs" | "addLogs"; readonly files: readonly LogFileRequest[] }
  | { readonly kind: "dropNodeLogs"; readonly seqno: number }
  | { readonly kind: "setStatus"; readonly status: MemberHealth["status"] }
  | { readonly kind: "setMode"; readonly mode: Mode }
  | { readonly kind: "setParameter"; readonly scope: number; readonly name: string; readonly value: number }
  | { readonly kind: "unsupported"; readonly what: string }
  | { readonly kind: "stopInstance" | "checkpoint" }
  | { readonly kind: "malformed"; readonly form: string };

/** `words` are the pattern's groups. */
type Build = (parts: { readonly words: string[]; readonly strings: string[]; readonly numbers: number[] }) => Command;

const malformed = (form: string): Command => ({ kind: "malformed", form });
const filesOf = ({ strings, numbers }: Parameters<Build>[0]) => strings.map((path, index) => ({ path, sizeMb: numbers[index] ?? 0 }));

/** Matched against the statement's words in upper case, with `s` for each string and `n` for each number. */
const grammar: readonly (readonly [RegExp, Build])[] = [
  [/^ALTER DATABASE ADD NODE LOGFILE s SIZE n( , s SIZE n)+$/, (parts) => ({ kind: "addNodeLogs", files: filesOf(parts) })],
  [/^ALTER DATABASE ADD NODE\b/, () => malformed("ALTER DATABASE ADD NODE LOGFILE 'path' SIZE mb, 'path' SIZE mb")],
  [/^ALTER DATABASE DROP NODE LOGFILE n$/, ({ numbers: [seqno = 0] }) => ({ kind: "dropNodeLogs", seqno })],
  [/^ALTER DATABASE DROP NODE\b/, () => malformed("ALTER DATABASE DROP NODE LOGFILE seqno")],
  [/^ALTER DATABASE ADD LOGFILE s SIZE n( , s SIZE n)*$/, (parts) => ({ kind: "addLogs", files: filesOf(parts) })],
  [/^ALTER DATABASE ADD LOGFILE\b/, () => malformed("ALTER DATABASE ADD LOGFILE 'path' SIZE mb")],
  [
    /^ALTER DATABASE RESIZE LOGFILE s TO n$/,
    ({ strings: [path = ""], numbers: [sizeMb = 0] }) => ({ kind: "resizeLog", file: { path, sizeMb } }),
  ],
  [/^ALTER DATABASE RESIZE LOGFILE\b/, () => malformed("ALTER DATABASE RESIZE LOGFILE 'path' TO mb")],
  [
    /^ALTER DATABASE RENAME LOGFILE (s(?: , s)*) TO \1$/,
    ({ strings }) => ({ kind: "renameLogs", from: strings.slice(0, strings.length / 2), to: strings.slice(strings.length / 2) }),
  ],
  [/^ALTER DATABASE RENAME LOGFILE\b/, () => malformed("ALTER DATABASE RENAME LOGFILE 'path' TO 'path'")],
  [/^ALTER DATABASE OPEN( FORCE)?$/, () => ({ kind: "setStatus", status: "OPEN" })],
  [/^ALTER DATABASE (MOUNT|SUSPEND)$/, ({ words }) => ({ kind: "setStatus", status: words[0] as "MOUNT" | "SUSPEND" })],
  [/^ALTER DATABASE (NORMAL|PRIMARY|STANDBY)$/, ({ words }) => ({ kind: "setMode", mode: words[0] as Mode })],
  [/^ALTER (SYSTEM ARCHIVE LOG|DATABASE ARCHIVELOG) CURRENT$/, () => ({ kind: "checkpoint" })],
  [/^STOP INSTANCE$/, () => ({ kind: "stopInstance" })],
  [/^(CALL )?CHECKPOINT \( n \)$/, () => ({ kind: "checkpoint" })],
  [/^ALTER DATABASE (\w+ LOGFILE|(?:NO|\w+ )?ARCHIVELOG)\b/, ({ words: [what = ""] }) => ({ kind: "unsupported", what })],
  [
    /^(CALL )?SP_SET_PARA_VALUE \( n , s , n \)$/,
    ({ strings: [name = ""], numbers: [scope = 0, value = 0] }) => ({ kind: "setParameter", scope, name, value }),
  ],
  [/^(CALL )?SP_SET_PARA_VALUE\b/, () => malformed("SP_SET_PARA_VALUE(2, 'NAME', number)")],
];

const firstWords = new Set(["ALTER", "STOP", "CALL", "CHECKPOINT", "SP_SET_PARA_VALUE"]);

/** Null if the text is for the SQL parser. */
export function parseCommand(statement: ByteString): Command | null {
  const tokens = tokensOf(statement);
  if (tokens.length === 0) return null;
  const shape = tokens.map(({ kind, keyword }) => (kind === "string" || kind === "number" ? kind.charAt(0) : keyword)).join(" ");
  const textsOf = (kind: Token["kind"]) => tokens.filter((token) => token.kind === kind).map((token) => decodeUtf8(token.text));
  for (const [pattern, build] of grammar) {
    const words = pattern.exec(shape.replace(/ ;$/, ""))?.slice(1);
    if (words !== undefined) return build({ words, strings: textsOf("string"), numbers: textsOf("number").map(Number) });
  }
  return null;
}

function tokensOf(statement: ByteString): Token[] {
  const tokensMax = 200;
  const lexer = createLexer(statement, { flavor: "mysql" });
  const tokens: Token[] = [];
  try {
    for (let token = lexer.next(); token.kind !== "end"; token = lexer.next()) {
      if (tokens.length === 0 ? !firstWords.has(token.keyword) : tokens.length === tokensMax) return [];
      tokens.push(token);
    }
    return tokens;
  } catch {
    // The parser knows the session's SQL mode, in which the text may be valid.
    return [];
  }
}
