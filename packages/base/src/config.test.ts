import { describe, expect, test } from "vitest";
import { checkShape, lineOf, parseToml, parseYaml, readToml, readYaml, Type } from "./config.ts";
import { countOrDefault, size, words } from "./config-words.ts";
import { ConfigError } from "./core/config-problem.ts";

const schema = Type.Object(
  {
    name: Type.String({ minLength: 1 }),
    threads: Type.Integer({ minimum: 1, default: 4 }),
    purge: Type.Object({ interval: Type.Integer({ default: 3600 }) }, { additionalProperties: false, default: {} }),
    instances: Type.Array(Type.Object({ "source-id": Type.String() }, { additionalProperties: false }), { default: [] }),
  },
  { additionalProperties: false },
);

const problemsOf = (run: () => unknown): string[] => {
  try {
    run();
    return [];
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return error.problems.map((problem) => `${problem.kind} ${problem.path}: ${problem.message}`);
  }
};

describe("checkShape", () => {
  test("fills defaults", () => {
    expect(checkShape(schema, { name: "t" }, "f")).toEqual({ name: "t", threads: 4, purge: { interval: 3600 }, instances: [] });
  });

  test("names the key path and the value, with one problem per path", () => {
    expect(problemsOf(() => checkShape(schema, { threads: "many", purge: { x: 1 }, instances: [{ "source-id": 5 }] }, "t.yaml"))).toEqual([
      'type threads: "many" is not a whole number',
      'type instances[0].source-id: 5 is a number; write "5"',
      "value name: is required",
      "unknown-key purge.x: unknown key",
    ]);
  });
});

describe("parseYaml", () => {
  test("duplicate keys and broken texts are problems that name the file", () => {
    expect(() => parseYaml("a: 1\na: 2", "t.yaml")).toThrow(/t\.yaml.*unique, but a is given twice/);
    expect(() => parseYaml("a: [1", "t.yaml")).toThrow(ConfigError);
  });

  test.each(["[", "{a: ", "- ", "? "])("a file of nothing but %j is refused before it is parsed", (part) => {
    expect(() => parseYaml(part.repeat(1_000_000), "deep.yaml")).toThrow("deep.yaml: more than 500 levels of nesting");
  });
  test("an alias bomb is rejected", () => {
    const levels = ["a: &a [x,x,x,x,x,x,x,x,x,x]"];
    for (const [from, to] of ["ab", "bc", "cd", "de", "ef", "fg"])
      levels.push(`${to}: &${to} [*${from},*${from},*${from},*${from},*${from},*${from},*${from},*${from}]`);
    expect(() => parseYaml(levels.join("\n"), "bomb.yaml")).toThrow(ConfigError);
  });
});

test("parseToml names the key of a bare word, but not the word", () => {
  expect(() => parseToml("a = 1\npassword = secret", "f")).toThrow(/^f:2: [^;]*; password needs a number, true, false, or text in quotes$/);
  expect(() => parseToml("a = 1\na = 2", "f")).toThrow(/^f:2: [^;]*$/);
});

test("parseToml reads tables, and whole numbers of any size", () => {
  expect(parseToml('a = 1\n[b]\nc = "x"', "f")).toEqual({ a: 1, b: { c: "x" } });
  expect(parseToml("a = 9223372036854775807\nb = 2", "f")).toEqual({ a: 9223372036854775807n, b: 2 });
});

const keys = Type.Object(
  {
    text: Type.Optional(Type.String()),
    either: Type.Optional(Type.Union([Type.String(), Type.Number()])),
    texts: Type.Optional(Type.Array(Type.String())),
    flag: Type.Optional(Type.Boolean()),
    count: Type.Integer({ default: 4, minimum: 1, maximum: 100 }),
    limit: Type.Optional(Type.Integer()),
    mode: words(["none", "fast"], { default: "none", also: { quick: "fast" } }),
    free: Type.Optional(Type.Unknown()),
    named: Type.Record(Type.String(), Type.Object({ text: Type.String() }, { additionalProperties: false }), { default: {} }),
    list: Type.Array(Type.Object({ text: Type.Optional(Type.String()), count: Type.Optional(Type.Integer()) }), { default: [] }),
  },
  { additionalProperties: false },
);
const plain = { count: 4, mode: "none", named: {}, list: [] };

describe("the key decides the type", () => {
  test.each(["012345", "01", "0", "1.10", "1e5", "0x12", "yes", "2024-01-02", "2718281828459045235", ".5", "+7"])(
    "%s stays as typed where the key holds a text",
    (typed) => {
      expect(readYaml(keys, `text: ${typed} # so\neither: ${typed}\ntexts: [a, ${typed}]`, "f")).toEqual({
        ...plain,
        text: typed,
        either: typed,
        texts: ["a", typed],
      });
    },
  );
  test("also in names, and in TOML", () => {
    expect(readYaml(keys, "named:\n  01: {text: 1}\n  1: {text: 2}", "f").named).toEqual({ "01": { text: "1" }, "1": { text: "2" } });
    expect(readToml(keys, "text = 1.10 # = 2\n[[list]]\n[[list]]\n'text' = 1_000", "f")).toEqual({
      ...plain,
      text: "1.10",
      list: [{}, { text: "1_000" }],
    });
  });
  test.each(["yes", "On", "TRUE", "true", '"yes"'])("%s is true", (typed) => expect(readYaml(keys, `flag: ${typed}`, "f").flag).toBe(true));
  test.each(["no", "Off", "FALSE", "false", "'off'"])("%s is false", (typed) =>
    expect(readYaml(keys, `flag: ${typed}`, "f").flag).toBe(false),
  );
  test("enumerated values accept any case and their aliases", () => {
    expect(["mode: FAST", "mode: Quick", "mode: ' fast '"].map((text) => readYaml(keys, text, "f").mode)).toEqual(["fast", "fast", "fast"]);
  });
  test("a key without a value is not set", () => {
    expect(readYaml(keys, "text:\ncount: ~\nlist: [{text: null}]", "f")).toEqual({ ...plain, list: [{}] });
    expect(readYaml(keys, "# nothing yet", "f")).toEqual(plain);
  });
  test("an empty value, or 0 for some counts, selects the default; sizes have units", () => {
    const schema = Type.Object({
      mode: words(["a", "b"], { default: "b" }),
      pool: countOrDefault(16),
      bytes: size({ default: 1, minimum: 1 }),
    });
    expect(readYaml(schema, "mode: ''\npool: 0\nbytes: 2kb", "f")).toEqual({ mode: "b", pool: 16, bytes: 2048 });
    expect(() => readYaml(schema, "pool: -1", "f")).toThrow("f:1: pool: -1 is below the minimum, 1");
  });
  test("a number too large to count means unlimited", () => {
    expect(readToml(keys, "limit = 9223372036854775807", "f").limit).toBe(Number.MAX_SAFE_INTEGER);
  });
});

test("<< merges: own keys win, then the first merged table", () => {
  const text = `
free: [&a {text: a, count: 1}, &b {text: b, count: 2}]
list:
  - <<: *a
    text: own
  - <<: [*b, *a]
  - {"<<": 1}`;
  expect(readYaml(keys, text, "f").list).toEqual([{ text: "own", count: 1 }, { text: "b", count: 2 }, { "<<": 1 }]);
  expect(() => parseYaml("a: &a {b: *a}", "f.yaml")).toThrow("f.yaml:1: ");
});

describe("a problem names the file, line, key, value and correction", () => {
  const told = (run: () => unknown) => {
    try {
      run();
    } catch (error) {
      return (error as Error).message;
    }
    return "taken";
  };
  test.each([
    ['# first\ncount: "3"', 't.yaml:2: count: "3" is text; write 3'],
    ["count: 010", 't.yaml:1: count: "010" begins with 0: write 10, or 8 if it was meant to be octal'],
    ["count: 500", "t.yaml:1: count: 500 is above the maximum, 100"],
    ["text: a\n\nflag: maybe", 't.yaml:3: flag: "maybe" is neither true nor false'],
    ["flag: 0", "t.yaml:1: flag: 0 is neither true nor false; write false"],
    ["mode: slow", 't.yaml:1: mode: "slow" is not one of none, fast'],
    ["list:\n  - {}\n  - text: a\n    count: x", 't.yaml:4: list[1].count: "x" is not a whole number'],
    ["txet: a", "t.yaml:1: txet: unknown key; do you mean `text`?"],
    ["named:\n  a:\n    txt: b\n    text: c", "t.yaml:3: named.a.txt: unknown key; do you mean `text`?"],
    ["named:\n  a: {}", "t.yaml:2: named.a.text: is required"],
    ["text: [a]", 't.yaml:1: text: ["a"] is a list, not a string'],
    ["count: 1\ncount: 2", /^t\.yaml:2: .*unique/],
    ["texts: 'x{1,2}'", 't.yaml:1: texts: "x{1,2}" is not a list; write ["x{1,2}"]'],
    ["list: {text: a}", 't.yaml:1: list: {"text":"a"} is a table, not a list; write `- ` before it'],
    ["texts: [*]", 't.yaml:1: alias cannot be an empty string; a string that starts with * needs quotes: write "*"'],
    ["texts: [*ord]", 't.yaml:1: texts[0]: `*ord` is an undefined alias; a string that starts with * needs quotes: write "*ord"'],
    ["text: \u201cpw\u201d", 't.yaml:1: text: has typographic quotes, which would become part of the value: write "'],
    ["text:\u00a0a\ncount: 1", /^t\.yaml:\d: .*; replace the no-break space or wide space with a plain one$/],
    ["```yaml\ntext: a\n```", /^t\.yaml:1: .*; remove the line with ```$/],
    ["text: a\n---\ntext: b", "t.yaml:2: `---` starts a second document; put each in its own file"],
    ["named: a", 't.yaml:1: named: "a" is not a table of keys'],
    ["- text: a", 't.yaml: [{"text":"a"}] is not a table of keys'],
    ["free: {password: #pw\n}", "t.yaml:1: free.password: has no value, because # starts a comment; quote strings that contain #"],
    ["text: !pw", 't.yaml:1: unresolved tag: !pw; a string that starts with ! needs quotes: write "!pw"'],
    ["text: @pw", /^t\.yaml:1: .*write "@pw"$/],
  ])("%j", (text, message) =>
    expect(told(() => readYaml(keys, text, "t.yaml"))).toEqual(typeof message === "string" ? message : expect.stringMatching(message)),
  );
  test.each([
    [
      '[free]\na = [\n  1, # ]\n  2,\n]\nb = """\ncount = 1\n"""\n[[list]]\ntext = "a"\n[[list]]\n"count" = "3"',
      't.toml:12: list[1].count: "3" is text; write 3',
    ],
    ["free = {a = 1}\nnamed.a.text = 'b'\nnamed.a.txt = 1", "t.toml:3: named.a.txt: unknown key; do you mean `text`?"],
    ["text = \u201ca\u201d", /^t\.toml:1: .*; there are typographic quotes: write "$/],
    ["text = 'a'\ncount = ", /^t\.toml:2: /],
  ])("%j", (text, message) =>
    expect(told(() => readToml(keys, text, "t.toml"))).toEqual(typeof message === "string" ? message : expect.stringMatching(message)),
  );
  test("no password is shown", () => {
    const schema = Type.Object({ list: Type.Array(Type.Unknown()), password: Type.String() });
    expect(told(() => readYaml(schema, "list: {password: pw}\npassword: [pw]", "t.yaml"))).toBe(
      't.yaml:1: list: {"password":"******"} is a table, not a list; write `- ` before it; t.yaml:2: password: is not a string; put it in quotes',
    );
  });
  test("reports the line of a key", () => {
    expect(["list[1].text", "list[1].none", "none"].map((path) => lineOf("list:\n- {}\n- a: 1\n  text: b", path))).toEqual([
      4,
      3,
      undefined,
    ]);
  });
});
