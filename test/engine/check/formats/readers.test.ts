import { describe, expect, test } from "vitest";
import { checkBytes } from "../../../../sim/engine/check/check-bytes.ts";
import { guessFormat } from "../../../../sim/engine/check/formats/history-format.ts";
import { readHistory } from "../../../support/histories.ts";
import type { RecordedOperation } from "../../../../sim/engine/check/formats/recorded-history.ts";

const bytes = (text: string) => [new TextEncoder().encode(text)];

async function read(text: string): Promise<readonly RecordedOperation[]> {
  const loaded = await readHistory(bytes(text), "h");
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
  return loaded.value.history.operations;
}

/** "line:column message" of the only problem. */
async function problemOf(input: string | Iterable<Uint8Array>): Promise<string> {
  const loaded = await readHistory(typeof input === "string" ? bytes(input) : input, "h");
  if (loaded.ok || loaded.problems.length !== 1) throw new Error("expected one problem");
  const [problem] = loaded.problems;
  return `${problem?.position?.line}:${problem?.position?.column} ${problem?.message}`;
}

const brief = ({ process, f, key, input, output, result, callAt, returnAt }: RecordedOperation) =>
  `${process} ${f} ${key} ${JSON.stringify(input)} ${JSON.stringify(output)} ${result} ${callAt}..${returnAt}`;

const log = (...lines: string[]) =>
  lines.map((line) => `INFO  jepsen.util - ${line.replaceAll(" ", "\t")}\n`).join("");

describe("a Jepsen log", () => {
  test("is read as calls and returns, in the order of its lines", async () => {
    const text = [
      "INFO  jepsen.core - Worker 1 starting",
      "INFO  jepsen.util - 0\t:invoke\t:read\tnil",
      "INFO  jepsen.util - 1\t:invoke\t:cas\t[1 2]",
      "INFO  jepsen.util - :nemesis\t:info\t:start\tnil",
      "INFO  jepsen.util - 0\t:ok\t:read\t3",
      "INFO  jepsen.util - 1\t:fail\t:cas\t[1 2]",
      "INFO  jepsen.util - 0\t:invoke\t:write\t4",
      "INFO  jepsen.util - 0\t:info\t:write\t:timed-out",
      // The same process goes on, though nobody knows the end of what it did.
      "INFO  jepsen.util - 0\t:invoke\t:write\t5",
    ].join("\r\n");
    expect((await read(text)).map(brief)).toEqual([
      "0 read null null 3 ok 0..2",
      "1 cas null [1,2] null fail 1..3",
      "0 write null 4 null indeterminate 4..Infinity",
      "0 write null 5 null indeterminate 6..Infinity",
    ]);
  });

  test("with [key, value] pairs is read as operations on separate keys", async () => {
    const text = log(
      '0 :invoke :read ["a",nil]',
      "1 :invoke :cas [7,[1,2]]",
      '0 :ok :read ["a",5]',
      "1 :ok :cas [7,[1,2]]",
    );
    expect((await read(text)).map(brief)).toEqual(["0 read a null 5 ok 0..2", "1 cas 7 [1,2] [1,2] ok 1..3"]);
  });

  const today = (...lines: string[]) =>
    lines.map((line) => `2025-03-01 10:00:01,001{GMT}\tINFO\t[jepsen worker 0] jepsen.util: ${line}\n`);
  const operations = [
    "0\t:invoke\t:write\t3",
    "0\t:ok\t:write\t3",
    "1\t:invoke\t:read\tnil",
    "1\t:ok\t:read\t3",
  ];

  test.each([
    ["a log of today", today(...operations)],
    [
      "a terminal",
      operations.map((line) => `INFO [2019-04-17 17:38:16,855] jepsen worker 0 - jepsen.util ${line}\n`),
    ],
    ["a terminal of today", operations.map((line) => `INFO\t[jepsen worker 0] jepsen.util: ${line}\n`)],
    [
      "a log in which jepsen.print logs the operations",
      today(...operations).map((line) => line.replace("jepsen.util", "jepsen.print")),
    ],
    [
      "a terminal in which it does",
      operations.map((line) => `INFO [2026-03-01 00:02:11,247] jepsen worker 0 - jepsen.print ${line}\n`),
    ],
    ["what was copied from one", operations.map((line) => `${line.replaceAll("\t", "   ")}\n`)],
    ["history.txt", operations.map((line) => `${line}\n`)],
  ])("is parsed in the form of %s", async (_, lines) => {
    expect((await read(lines.join(""))).map(brief)).toEqual(
      ["0 write null 3 3 ok 0..2", "1 read null null 3 ok 1..3"].map((line, index) =>
        index === 0 ? line.replace("0..2", "0..1") : line.replace("1..3", "2..3"),
      ),
    );
  });

  test.each(['"till 2"', "till 2", "кассир-2", "10.0.0.2:5000"])(
    "is read with the client name %s",
    async (name) => {
      const [client] = await read(operations.map((line) => `${line.replace(/^\d/, name)}\n`).join(""));
      expect(client?.process).toBe(name.replaceAll('"', ""));
    },
  );

  test("is read correctly despite multi-line entries, stack traces and fault injector events", async () => {
    const text = [
      "$ lein run test",
      "2025-03-01 10:00:00,001{GMT}\tINFO\t[jepsen test runner] jepsen.core: Running test:",
      '{:name "shop",',
      ' :nodes ["a1" "a2"]}',
      today('"till-2"\t:invoke\t:cas\t[1 2]').join("").trimEnd(),
      "2025-03-01 10:00:02,001{GMT}\tWARN\t[jepsen worker 1] shop.client: caught",
      "java.net.SocketTimeoutException: Read timed out",
      "\tat java.base/java.net.SocketInputStream.read(SocketInputStream.java:171)",
      today(':nemesis\t:info\t:kill\t#object[shop.Killer 0x1f2e "it"]').join("").trimEnd(),
      today('"till-2"\t:fail\t:cas\t[1 2]\t{:cause "two', "3\t:invoke\t:read\tnil")
        .join("")
        .replace("two\n", 'two\nlines"}\n'),
    ].join("\n");
    expect((await read(text)).map(brief)).toEqual([
      "till-2 cas null [1,2] null fail 0..1",
      "3 read null null null indeterminate 2..Infinity",
    ]);
    expect((await read(text))[0]?.hasReason).toBe(true);
  });

  test.each([
    [
      "a return before its call",
      log("0 :ok :read 1"),
      "1:1 process 0 returns from read, which it has not called",
    ],
    [
      "two operations of one process",
      log("0 :invoke :read nil", "0 :invoke :write 1"),
      "2:1 process 0 calls write, but its read of line 1 has not returned",
    ],
    [
      "a return from something else",
      log("0 :invoke :read nil", "0 :ok :write 1"),
      "2:1 process 0 returns from write, but called read on line 1",
    ],
    ["an unknown type", log("0 :begin :read nil"), '1:1 expected :invoke, :ok, :fail or :info, got ":begin"'],
    ["a line that was cut off", `${log("0 :invoke :read nil")}INFO  jepsen.util - 0\t:o`, "2:1 cut off"],
    ["a value that was cut off", log("0 :invoke :cas [1"), "1:3 cut off: the value is not complete"],
    ["a foreign line", `${log("0 :invoke :read nil")}hello\nworld\n`, "2:1 expected a line of Jepsen's log"],
  ])("is rejected for %s, with the line number", async (_, text, problem) => {
    expect(await problemOf(text)).toContain(problem);
  });
});

describe("an EDN history", () => {
  const expected = ["0 write null 3 3 ok 0..2", "1 read null null 3 ok 1..3"];
  const lines = [
    "{:process 0, :type :invoke, :f :write, :value 3, :index 0}",
    "{:process 1, :type :invoke, :f :read, :value nil}",
    "{:process 0, :type :ok, :f :write, :value 3}",
    "{:process 1, :type :ok, :f :read, :value 3}",
  ];

  test.each([
    ["a map on each line", lines.join("\n")],
    ["one list of maps", `[${lines.join(" ")}]`],
    ["a list over lines, with commas and comments", `; a history\n(${lines.join(",\n;; then\n")})\n`],
    ["records with a tag", lines.map((line) => `#jepsen.history.Op${line}`).join("\n")],
    ["maps over several lines", lines.join("\n").replaceAll(", ", ",\n  ")],
    [
      "with the nemesis in between",
      lines.join("\n{:process :nemesis, :type :info, :f :start, :value {:a #{1}}}\n"),
    ],
    [
      "with anything that Clojure prints where nobody reads it",
      [
        ...lines.map((line) =>
          line.replace(
            "}",
            ', :node #object[shop.Node 0x1f "n1"], :rate 3/2, :v #\'a/b :r #"[" :i ##Inf :o #<A@1> :m {1 [2]}}',
          ),
        ),
        '{:process :nemesis, :type :sleep, :value #object[shop.Killer 0x2e "it"], :time now}',
        '{:process "killer", :type :info, :f :kill, :value 3/2}',
      ].join("\n"),
    ],
  ])("is parsed when written as %s", async (_, text) => {
    expect((await read(text)).map(brief)).toEqual(expected);
  });

  test("is parsed with every EDN value type, with keywords and symbols read as strings", async () => {
    const value =
      '[nil true -2 +3 1.5 2e3 4N 5M :a/b c "x\\n\\"}" \\a {:k [1], "l" 2} #{1} #inst "z" #_ 9 ()]';
    const [operation] = await read(`{:process 0 :type :invoke :f :add :value ${value}}`);
    expect(operation?.input).toEqual([
      null,
      true,
      -2,
      3,
      1.5,
      2000,
      4,
      5,
      "a/b",
      "c",
      'x\n"}',
      "a",
      { k: [1], l: 2 },
      [1],
      "z",
      [],
    ]);
  });

  test("has its sets normalized, so that member order does not matter", async () => {
    const inputOf = async (value: string) =>
      (await read(`{:process 0 :type :invoke :f :write :value ${value}}`))[0]?.input;
    expect(await inputOf("#{10 9 :a #{2 1}}")).toEqual(await inputOf("#{#{1 2} :a 9 10}"));
    expect(await inputOf("#{10 9 -1}")).toEqual([-1, 9, 10]);
    expect(await inputOf("[10 9]")).toEqual([10, 9]);
  });

  test("is read correctly with named clients and timestamps beyond double precision", async () => {
    const at = (ns: string) => `:time 17000000000000${ns}`;
    const text = `{:process "till-2" :type :invoke :f :read ${at("00100")}}
      {:process :shop/a :type :invoke :f :read ${at("00200")}} {:process "till-2" :type :ok :f :read :value 3/2 ${at("00450")}}`;
    const operations = await read(text);
    expect(
      operations.map(({ process, callUs, returnUs, output }) => [process, callUs, returnUs, output]),
    ).toEqual([
      ["till-2", 0, 0.35, 1.5],
      ["shop/a", 0.1, Number.POSITIVE_INFINITY, null],
    ]);
  });

  test("is accepted with a printed Clojure object as a write's result, but rejected with one as a read's", async () => {
    const text = (f: string) =>
      `{:process 0 :type :invoke :f ${f}} {:process 0 :type :ok :f ${f} :value #object[shop.Row 0x1f "r"]}`;
    const check = async (f: string) => await checkBytes(bytes(text(f)), "h", {});
    expect(await check(":write")).toMatchObject({ ok: true, value: { report: { verdict: "linearizable" } } });
    expect(await check(":read")).toMatchObject({
      problems: [{ message: expect.stringContaining("printed Clojure object") as string }],
    });
  });

  test("cannot pollute a prototype through a __proto__ key", async () => {
    const [operation] = await read('{:process 0 :type :invoke :f :add :value {"__proto__" {"polluted" 1}}}');
    expect(Object.hasOwn(operation?.input as object, "__proto__")).toBe(true);
    expect(({} as { polluted?: number }).polluted).toBeUndefined();
  });

  test.each([
    [
      "a map that does not end",
      "{:process 0\n:type :invoke, :f :read",
      "1:1 cut off: the map that begins here",
    ],
    ["a list that does not end", `[${lines.join("\n")}\n`, "5:1 cut off: the list around the operations"],
    ["something that is no map", `${lines[0]}\n42`, "2:1 expected a map"],
    ["something after the list", `[${lines.join(" ")}] {:process 0}`, "1:1 expected a map"],
    ["an unknown type", "{:process 0 :type :maybe :f :read}", "1:1 :type must be"],
    ["no process", "{:type :invoke :f :read}", "1:1 no :process"],
    ["no f", "{:process 0 :type :invoke}", "1:1 no :f"],
    ["what is no number", "{:process 0 :type :invoke\n :f :add :value 1.2.3}", "2:17 "],
    ["one key twice", "{:process 0 :process 1 :type :invoke :f :read}", "1:1 duplicate key"],
    ["a key without a value", "{:process 0 :type :invoke :f}", "has no value"],
    [
      "no end of depth",
      `{:process 0 :type :invoke :f :add :value ${"[".repeat(99)}${"]".repeat(99)}}`,
      "nested",
    ],
    ["a negative time", "{:process 0 :type :invoke :f :read :time -1}", "1:1 :time must be"],
    ["a value that is none", "{:process 0 :type :invoke :f :add :value 1x}", 'invalid EDN value: "1x"'],
    ["a map that is skipped", "{:process 0 :type :invoke :f :read}\n#_{:process 1}", "2:1 expected a map"],
  ])("is rejected for %s, with the line number", async (_, text, problem) => {
    expect(await problemOf(text)).toContain(problem);
  });
});

describe("history events in JSON", () => {
  const events = [
    { process: 0, type: "invoke", f: "write", value: 3, time: 1000, index: 0 },
    { process: "nemesis", type: "info", f: "kill", value: { at: "long" } },
    { process: 0, type: "ok", f: "write", value: 3, time: 1900 },
    { process: "b", type: ":invoke", f: ":read", time: 2000, note: "}{" },
    { process: "b", type: "ok", f: "read", value: [{ a: null }], time: 2100 },
  ].map((event) => JSON.stringify(event).replace('"long"', "12345678901234567890"));

  test.each([
    ["one a line", events.join("\n")],
    ["in a list", `[${events.join(",\n ")}]`],
    [
      "printed over lines",
      JSON.stringify(
        events.map((event) => JSON.parse(event) as unknown),
        null,
        2,
      ),
    ],
  ])("are read %s", async (_, text) => {
    expect(guessFormat(text)?.name).toBe("json");
    expect((await read(text)).map(brief)).toEqual([
      "0 write null 3 3 ok 0..1",
      'b read null null [{"a":null}] ok 2..3',
    ]);
  });

  test("keep every digit of a long fraction", async () => {
    const event = { process: 0, type: "invoke", f: "write", value: 0.1 + 0.2 };
    expect(await read(JSON.stringify(event))).toMatchObject([{ input: 0.30000000000000004 }]);
  });

  test.each([
    ["an unknown type", '{"process":0,"type":"maybe","f":"read"}', "1:1 :type must be"],
    ["what is cut off", `[${events.join(",")}`, "1:1 cut off: the list"],
    [
      "another object",
      '{"history":[]}',
      "1:1 JSON, but not in a known history format: expected events with process, type",
    ],
  ])("are rejected for %s", async (_, text, problem) => {
    expect(await problemOf(text)).toContain(problem);
  });
});

describe("Porcupine's operations", () => {
  const put = '{"ClientId":0,"Input":{"Op":"put","Key":"x","Value":"3"},"Call":100,"Output":{},"Return":190}';
  const get =
    '{"client_id":1,"input":{"op":"get","key":"x"},"call":190,"output":{"value":"4"},"return":9223372036854775807}';

  test("are ordered by timestamp, whether given as lines or as an array", async () => {
    for (const text of [`${get}\n${put}\n`, `[${get}, ${put}]`]) {
      expect((await read(text)).map(brief)).toEqual([
        '0 put x "3" null ok 0..2',
        "1 get x null null indeterminate 1..Infinity",
      ]);
    }
  });

  test("keep their order where their times grow from 15 digits to 16", async () => {
    const early = put.replace(":100", ":999999999999000").replace(":190", ":999999999999900");
    const late = get.replace(":190", ":1000000000000100").replace(/92\d+/, "1000000000000900");
    for (const text of [`${early}\n${late}\n`, `${late}\n${early}\n`]) {
      expect((await read(text)).map(brief)).toEqual(['0 put x "3" null ok 0..1', '1 get x null "4" ok 2..3']);
    }
  });

  test.each([
    ["an operation that is a number", put.replace('"put"', "1"), "1:1 expected an Input with Op, a name"],
    ["an input that nobody knows", put.replace('"Key"', '"Range"'), "1:1 expected an Input with Op"],
    [
      "an answer that says more",
      get.replace('"value"', '"err":"timeout","value"').replace(/92\d+/, "200"),
      "1:1 expected an Output with Value alone",
    ],
    ["no return", put.replace('"Return"', '"End"'), "1:1 no Return, a time"],
  ])("are rejected for %s", async (_, text, problem) => {
    expect(await problemOf(text)).toContain(problem);
  });
});

describe("operations in JSON Lines", () => {
  const line = (parts: object) =>
    `${JSON.stringify({ process: "a", f: "read", result: "ok", callUs: 1, returnUs: 2, ...parts })}\n`;

  test("are ordered by time, and concurrent if one ends exactly when the other begins", async () => {
    const text =
      line({ callUs: 5, returnUs: 9 }) + line({ process: 7, f: "write", input: 1, callUs: 0, returnUs: 5 });
    expect((await read(text)).map(brief)).toEqual([
      "7 write null 1 null ok 0..2",
      "a read null null null ok 1..3",
    ]);
  });

  test.each([
    ["a return before its call", line({ callUs: 3 }), "1:1 returns at 2, before its call at 3"],
    [
      "two operations of one process",
      line({}) + line({ callUs: 1.5, returnUs: 9 }),
      "2:1 process a calls read at 1.5",
    ],
    ["an answer without a return", line({ returnUs: null }), '1:1 "result": "ok" needs a return'],
    ["an unknown result", line({ result: "maybe" }), "1:1 result:"],
    [
      "an unknown name",
      line({ inptu: 1 }),
      '1:1 unrecognized key "inptu": expected process, f, key, input, output',
    ],
    ["a line that is no JSON", `${line({})}{"process":\n`, "2:1 not valid JSON"],
    [
      "a result in capitals",
      line({ result: "OK" }),
      '1:1 result: expected ok, fail or indeterminate, got "OK"; did you',
    ],
    ["a number that Python writes", '[{"process": NaN, "type": "invoke"}]', "1:1 not valid JSON"],
    ["a text with its fence", `\`\`\`json\n${line({})}\`\`\``, "1:1 a Markdown fence"],
    ["a line that was cut off", `${line({})}{"process":"a","f`, "2:1 cut off"],
    [
      "a number beyond the exact ones",
      line({ input: "x" }).replace('"x"', "9007199254740993"),
      "1:1 9007199254740993",
    ],
    ["another version", '{"format":"cache-sim/history","version":2}\n', "1:1 version:"],
    ["no operation", '{"format":"cache-sim/history","version":1}\n', "1:1 the history has no operations"],
  ])("are rejected for %s, with the line number", async (_, text, problem) => {
    expect(await problemOf(text)).toContain(problem);
  });
});

describe("a history file", () => {
  test.each([
    ["empty", "", "1:1 the file is empty"],
    ["of something else", "# Read me\n", "1:1 "],
    ["compressed", [new Uint8Array([0x1f, 0x8b, 8])], "1:1 packed by gzip: unpack it first"],
    ["in Latin-1", [new TextEncoder().encode("{\n"), new Uint8Array([0xe9, 0x20])], "2:1 not UTF-8"],
    ["of bytes", [new TextEncoder().encode("INFO \n\0")], "2:1 a zero byte: the file is binary"],
  ])("is rejected if %s", async (_, input, problem) => {
    expect(await problemOf(input)).toContain(problem);
  });

  test("with an endless line is rejected before it exhausts memory", async () => {
    let pieces = 0;
    function* endless(): Generator<Uint8Array> {
      const piece = new TextEncoder().encode(`{"f":"${"x".repeat(65_536)}`);
      for (;;) {
        pieces++;
        yield piece;
      }
    }
    expect(await problemOf(endless())).toContain("1:1 longer than 1048576 characters");
    expect(pieces).toBeLessThan(40);
  });

  test("has its format detected from its first characters", () => {
    expect(guessFormat("\uFEFF INFO  jepsen.util - 0")?.name).toBe("jepsen");
    expect(guessFormat('{:process 0, :f :append, :key "0"}')?.name).toBe("porcupine");
    expect(guessFormat("{:process 0, :f :write}")?.name).toBe("edn");
    expect(guessFormat('{"process": 0}')?.name).toBe("jsonl");
    expect(guessFormat("process,type,f")).toBeNull();
  });
});
