import { gunzipSync, gzipSync } from "node:zlib";
import { beforeAll, describe, expect, test } from "vitest";
import { traceLines } from "../../../sim/campaign/report/run/trace-lines.ts";
import { renderProblem } from "../../../sim/engine/plan/load/load-problem.ts";
import { loadTrace } from "../../../sim/engine/trace/load-trace.ts";
import type { Replay } from "../../../sim/engine/trace/replay.ts";
import { cachePlan, replayCache } from "../../support/cache-plan.ts";

const known = { systems: ["cache"], policies: ["abd"], invariants: [] };
let replayed: Replay;
let bytes: Buffer;

beforeAll(async () => {
  replayed = await replayCache(
    cachePlan({
      operations: [{ id: "c1#1", client: "c1", atMs: 10, f: "set", key: "k", input: { value: "a" } }],
    }),
  );
  bytes = gzipSync([...traceLines(replayed, { code: "1.2.3", node: "v20.19.0" })].join(""));
});

function problemOf(file: Uint8Array): string {
  const loaded = loadTrace(file, "t.jsonl.gz", known);
  if (loaded.ok) throw new Error("it was loaded");
  return loaded.problems.map(renderProblem).join("\n");
}

/** The file with its text changed. */
function edited(change: (lines: string[]) => string[]): Buffer {
  return gzipSync(change(gunzipSync(bytes).toString().split("\n")).join("\n"));
}

describe("a trace file", () => {
  test("loads with the recorded plan, events and hash, gzipped or not", () => {
    for (const file of [bytes, gunzipSync(bytes)]) {
      const loaded = loadTrace(file, "t", known);
      if (!loaded.ok) throw new Error(loaded.problems.map(renderProblem).join("\n"));
      expect(loaded.value.plan).toEqual(replayed.outcome.plan);
      expect(loaded.value).toMatchObject({ code: "1.2.3", node: "v20.19.0", traceHash: replayed.traceHash });
      expect(loaded.value.events).toEqual(JSON.parse(JSON.stringify(replayed.events)));
    }
  });

  test("loads with the same hash after conversion to CRLF, CR or UTF-16", () => {
    const text = gunzipSync(bytes).toString();
    const saved = [
      Buffer.from(`\uFEFF${text.replaceAll("\n", "\r\n")}\r\n`),
      Buffer.from(`\uFEFF${text}`, "utf16le"),
      gzipSync(Buffer.from(text.replaceAll("\n", "\r"))),
    ];
    for (const file of saved) {
      const loaded = loadTrace(file, "t", known);
      if (!loaded.ok) throw new Error(loaded.problems.map(renderProblem).join("\n"));
      expect(loaded.value.traceHash).toBe(replayed.traceHash);
    }
  });

  test("is reported as truncated, wherever it was cut", () => {
    for (const length of [20, 200, bytes.length - 4]) {
      expect(problemOf(bytes.subarray(0, length))).toMatch(/ends in the middle of a trace; .*copy it again/);
    }
    const text = gunzipSync(bytes);
    expect(problemOf(gzipSync(text.subarray(0, text.length - 30)))).toMatch(
      /events are there; it was cut off/,
    );
    expect(problemOf(gzipSync(text.subarray(0, text.length - 2)))).toMatch(/it was cut off/);
  });

  test("loads the same events without a final newline or with blank lines", () => {
    const text = gunzipSync(bytes).toString();
    const saved = [
      text.trimEnd(),
      `${text}\n\n`,
      text.replace("\n", "\n   \n"),
      text.replaceAll("\n", " \r\n"),
    ];
    for (const each of saved) {
      const loaded = loadTrace(Buffer.from(each), "t.jsonl", known);
      expect(loaded.ok && loaded.value.events).toEqual(replayed.events);
    }
  });

  test("with an edited event is rejected for its hash mismatch", () => {
    const change = (lines: string[]) =>
      lines.map((line, at) => (at === 5 ? line.replace(/n\d/, "n9") : line));
    expect(problemOf(edited(change))).toMatch(/do not match the hash in its header.*edit the plan/);
  });

  test("with corrupted gzip data is rejected", () => {
    const damaged = Buffer.from(bytes);
    damaged.fill(0xff, 30, 90);
    expect(problemOf(damaged)).toMatch(/damaged .*copy it again|cut off/);
  });

  test("with a newer or older format version is rejected with advice", () => {
    const version = (to: string) => (lines: string[]) => [
      (lines[0] ?? "").replace('"version":1', `"version":${to}`),
      ...lines.slice(1),
    ];
    expect(problemOf(edited(version("2")))).toMatch(
      /t\.jsonl\.gz:1:1: expected version 1, got 2: .*newer cache-sim: update/,
    );
    expect(problemOf(edited(version("0")))).toMatch(/expected version 1, got 0: write it again/);
  });

  test("is rejected if it is empty or in another format", () => {
    expect(problemOf(gzipSync('{"format":"other"}\n'))).toMatch(
      /expected a header .*got format "other".*not a trace/,
    );
    expect(problemOf(gzipSync("hello"))).toMatch(/got no format: this is not a trace/);
    expect(problemOf(new Uint8Array())).toMatch(/the file is empty/);
    expect(problemOf(Uint8Array.of(0xff, 0xfe, 0, 1))).toMatch(/not a trace/);
  });

  test("is rejected if the plan in its header is invalid", () => {
    const wrong = (lines: string[]) => [
      (lines[0] ?? "").replace('"deadlineMs":1000', '"deadlineMs":-1'),
      ...lines.slice(1),
    ];
    expect(problemOf(edited(wrong))).toMatch(/plan in the header.*deadlineMs/);
  });
});
