import { describe, expect, test } from "vitest";
import { checkBytes, type CheckBytesOptions } from "../../../sim/engine/check/check-bytes.ts";
import { readVerdictTable } from "../../../sim/engine/check/verdict-table.ts";
import { edn, sequence } from "./check-text.ts";

interface Line {
  readonly f: string;
  readonly key?: string;
  readonly input?: unknown;
  readonly output?: unknown;
  readonly ttlMs?: number;
  readonly result?: string;
}

/** One operation after the other, a millisecond each, every ten milliseconds. */
function jsonl(...lines: readonly Line[]): Uint8Array[] {
  const text = lines.map((line, index) => {
    const times = { callUs: 10_000 * index, returnUs: 10_000 * index + 1000 };
    return `${JSON.stringify({ process: "c", result: "ok", ...times, ...line })}\n`;
  });
  return [new TextEncoder().encode(text.join(""))];
}

async function check(bytes: Uint8Array[], options: CheckBytesOptions = {}) {
  const checked = await checkBytes(bytes, "h", options);
  if (!checked.ok) throw new Error(checked.problems.map(({ message }) => message).join());
  return checked.value.report;
}

const write = (input: unknown, more: Partial<Line> = {}): Line => ({ f: "write", input, ...more });
const read = (output: unknown, more: Partial<Line> = {}): Line => ({ f: "read", output, ...more });
const add = (value: unknown, more: Partial<Line> = {}): Line => ({ f: "cas", input: [null, value], ...more });

describe("checking a history", () => {
  test("checks each key separately and names the keys with violations", async () => {
    const report = await check(
      jsonl(write(1, { key: "a" }), write(1, { key: "b" }), read(1, { key: "a" }), read(2, { key: "b" })),
    );
    expect(report).toMatchObject({ verdict: "violation", operationCount: 4, keyCount: 2, zoneKeys: 2 });
    expect(report.findings).toMatchObject([{ verdict: "violation", key: "b" }]);
    expect(report.findings[0]?.summary).toContain("nobody wrote");
  });

  test("combines per-key verdicts with violation over unknown over linearizable", async () => {
    const twice = (key: string) => [write(1, { key }), read(1, { key }), write(1, { key }), read(1, { key })];
    const wrong = [write(1, { key: "w" }), read(2, { key: "w" })];
    const unknown = await check(jsonl(...twice("u"), write(1, { key: "r" })), { stepsMax: 1 });
    expect(unknown).toMatchObject({ verdict: "unknown", findings: [{ verdict: "unknown", key: "u" }] });
    const both = await check(jsonl(...twice("u"), ...wrong), { stepsMax: 1 });
    expect(both).toMatchObject({ verdict: "violation", findings: [{ key: "w" }, { key: "u" }] });
    expect(await check(jsonl(...twice("u"), write(1, { key: "r" })))).toMatchObject({
      verdict: "linearizable",
    });
  });

  test("reports how stale a register's reads are, in time and in missed writes", async () => {
    const { findings } = await check(jsonl(write(1), write(2), write(3), read(1)));
    expect(findings[0]?.notes).toEqual([
      "These operations would be linearizable if every read had been called 19.000 ms earlier.",
      "The stalest read is on line 4: 2 newer writes had ended when it was called.",
    ]);
  });

  test("reports the staleness of a read that returned the initial value", async () => {
    const { findings } = await check(jsonl(write(1), write(2), read(0)), { initial: 0 });
    expect(findings[0]?.notes).toEqual([
      "One of the values is the initial value.",
      "These operations would be linearizable if every read had been called 19.000 ms earlier.",
      "The stalest read is on line 3: 2 newer writes had ended when it was called.",
    ]);
  });

  test("adds a hint when a number was written and a string with the same digits was read, or the reverse", async () => {
    const note = async (...lines: Line[]) => (await check(jsonl(...lines))).findings[0]?.notes.at(-1);
    expect(await note(write(3), read("3"))).toMatch(/^The number 3 was given and the text "3" returned/);
    expect(await note(write("3"), read(3))).toMatch(/^The number 3 was returned and the text "3" given/);
    expect(await note({ f: "add", input: 5 }, read(["5"]))).toMatch(/^The number 5 was given/);
    expect(await note(write(3), read("03"))).toBeUndefined();
  });

  test("judges cache misses according to the misses option", async () => {
    const evicted = jsonl(write(1), read(null), read(null));
    const back = jsonl(write(1), read(null), read(1));
    expect((await check(evicted)).verdict).toBe("violation");
    expect((await check(evicted, { misses: "evictable" })).verdict).toBe("linearizable");
    expect((await check(back, { misses: "evictable" })).verdict).toBe("violation");
    expect((await check(back, { misses: "uninformative" })).verdict).toBe("linearizable");
  });

  test("accepts a miss after the initial value only if eviction is allowed or a later write has expired", async () => {
    const lost = jsonl(read(0), read(null));
    expect((await check(lost, { initial: 0 })).verdict).toBe("violation");
    expect((await check(lost, { initial: 0, misses: "evictable" })).verdict).toBe("linearizable");
    const back = jsonl(read(null), read(0));
    expect((await check(back, { initial: 0, misses: "evictable" })).verdict).toBe("violation");
    expect((await check(back, { initial: 0, misses: "uninformative" })).verdict).toBe("linearizable");
    const expiring = (ttlMs: number) => check(jsonl(write(1, { ttlMs }), read(null)), { initial: 0 });
    expect((await expiring(5)).verdict).toBe("linearizable");
    expect((await expiring(50)).verdict).toBe("violation");
  });

  test("a value that vanishes between two compare-and-sets is accepted only if evictions are allowed", async () => {
    const twice = jsonl(add(1), read(null), add(2), read(2));
    expect((await check(twice)).verdict).toBe("violation");
    expect((await check(twice, { misses: "evictable" })).verdict).toBe("linearizable");
    expect((await check(jsonl(add(1), add(2), read(1)), { misses: "evictable" })).verdict).toBe("violation");
  });

  test("allows a miss only after the TTL, with a margin for clockSkewMs", async () => {
    const expired = jsonl(write(1, { ttlMs: 15 }), read(1), read(null));
    expect((await check(expired)).verdict).toBe("linearizable");
    const early = jsonl(write(1, { ttlMs: 25 }), read(1), read(null));
    expect((await check(early)).verdict).toBe("violation");
    expect((await check(early, { clockSkewMs: 5 })).verdict).toBe("linearizable");
    const header = new TextEncoder().encode('{"format":"cache-sim/history","version":1,"clockSkewMs":5}\n');
    expect((await check([header, ...early])).verdict).toBe("linearizable");
  });

  test("reports a lease acquired twice only if the first cannot have expired", async () => {
    expect((await check(jsonl(add(1, { ttlMs: 50 }), add(2)))).verdict).toBe("violation");
    await expect(check(jsonl(add(1, { ttlMs: 5 }), add(2)))).rejects.toThrow("may have expired");
    await expect(check(jsonl(add(1, { ttlMs: 5 }), read(null)))).rejects.toThrow("may have expired");
    expect((await check(jsonl(add(1, { ttlMs: 5 }), read(1)))).verdict).toBe("linearizable");
    expect((await check(jsonl(add(1, { ttlMs: 5 }), add(2), read(1)))).verdict).toBe("violation");
  });

  test("uses line order for a history with TTLs but no timestamps", async () => {
    const verdictOf = async (...calls: readonly string[]) => {
      const text = sequence(...calls).replace("}", ", :ttl-ms 5000}");
      return (await check([new TextEncoder().encode(text)], { dialect: { nilRead: "absent" } })).verdict;
    };
    expect(await verdictOf("write 1", "write 2", "read -> 1")).toBe("violation");
    expect(await verdictOf("write 1", "read -> nil")).toBe("linearizable");
    expect(await verdictOf("write 1", "write 2", "read -> nil")).toBe("violation");
  });

  test.each([
    ["time_ms", 0],
    ["time-ms", 1_740_000_000_001],
  ])("reads the field %s as milliseconds", async (name, from) => {
    const verdictOf = async (missMs: number) => {
      const text = edn(
        `0 invoke write 1 @${from}`,
        `0 ok write 1 @${from + 1}`,
        `0 invoke read @${from + missMs - 1}`,
        `0 ok read @${from + missMs}`,
      )
        .replaceAll(":time", `:${name}`)
        .replace("}", ", :ttl-ms 100}");
      return (await check([new TextEncoder().encode(text)], { dialect: { nilRead: "absent" } })).verdict;
    };
    expect(await verdictOf(100)).toBe("linearizable");
    expect(await verdictOf(99)).toBe("violation");
  });

  test("rejects repeated values in a history with TTLs or evictions", async () => {
    await expect(check(jsonl(write(1, { ttlMs: 15 }), write(1)))).rejects.toThrow("unique");
    await expect(check(jsonl(write(1), write(1)), { misses: "evictable" })).rejects.toThrow("unique");
  });
});

describe("readVerdictTable", () => {
  const problemOf = (text: string): string => {
    const read = readVerdictTable(text, "t");
    if (read.ok) throw new Error("expected a problem");
    return read.problems.map(({ position, message }) => `${position?.line} ${message}`).join();
  };

  test("reads CRLF line endings and ignores blank lines", () => {
    expect(readVerdictTable("file\tlinearizable\r\na.log\ttrue\r\nb/c.txt\tfalse\r\n\r\n", "t")).toEqual({
      ok: true,
      value: [
        { file: "a.log", expected: "linearizable" },
        { file: "b/c.txt", expected: "violation" },
      ],
    });
  });

  test.each([
    ["semicolons and capitals", "File;Linearizable\na.log;TRUE\nb.log;FALSE\n"],
    ["quotes and another column", '"note","file","linearizable"\n"x","a.log","true"\n,"b.log","false"\n'],
    ["a title and empty rows", "Verdicts\t\n\t\nfile\tlinearizable\na.log\ttrue\n\t\nb.log\tfalse\n"],
  ])("reads a spreadsheet export with %s", (_, text) => {
    expect(readVerdictTable(text, "t")).toEqual({
      ok: true,
      value: [
        { file: "a.log", expected: "linearizable" },
        { file: "b.log", expected: "violation" },
      ],
    });
  });

  test.each([
    ["", "1 expected the header"],
    ["file\tlinearizable\n", "1 there is no history"],
    ["file\tlinearizable\na\tyes\n", "2 expected a file, a tab, and true or false"],
    ["file\tlinearizable\na\ttrue\n\na\tfalse\n", '4 "a" is in the table twice'],
    ["file\tlinearizable\na\ttoString\n", "2 expected a file"],
  ])("rejects the table %j", (text, problem) => {
    expect(problemOf(text)).toContain(problem);
  });
});
