import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, test } from "vitest";
import { sequence } from "../engine/check/check-text.ts";
import { cliInProcess } from "./in-process.ts";

/** What `cache-sim check` says of mistakes. */

let folder = "";

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "check-mistakes-"));
  const line = (text: string) => `INFO  jepsen.util - ${text.replaceAll(" ", "\t")}\n`;
  writeFileSync(join(folder, "bad.log"), line("0 :ok :read 1"));
  writeFileSync(join(folder, "queue.log"), line("0 :invoke :enqueue 1") + line("1 :invoke :frobnicate 2"));
  mkdirSync(join(folder, "table"));
  writeFileSync(join(folder, "table", "verdicts.tsv"), "history verdict\n");
  mkdirSync(join(folder, "empty"));
});
afterAll(() => rmSync(folder, { recursive: true }));

async function check(args: readonly string[]) {
  const words = args.map((word) => word.replace("@", `${folder}/`));
  const { code, stdout, stderr } = await cliInProcess(["check", ...words]);
  const short = (text: string): string => text.replaceAll(`${folder}/`, "");
  return { code, stdout: short(stdout), lines: short(stderr).trimEnd().split("\n") };
}

test.each([
  [[], /FILE/],
  [["@nowhere.log"], /^nowhere\.log: no such file: expected a history/],
  [["@bad.log/history.edn"], /^bad\.log\/history\.edn: no such file: expected a history/],
  [["@bad.log"], /^bad\.log:1:1: process 0 returns from read, which it has not called/],
  [["@bad.log", "--model", "regster"], /^--model: .*did you mean "register"/],
  [["@bad.log", "--format", "enn"], /^--format: .*did you mean "edn"/],
  [["@bad.log", "--initial", "[1"], /^--initial "\[1": cut off/],
  [["@queue.log"], /^queue\.log:1:1: no model knows .*enqueue, frobnicate.*--model/],
  [["@queue.log", "--model", "queue"], /^queue\.log:2:1: the model queue has no operation "frobnicate"/],
  [["@table"], /^table\/verdicts\.tsv:1:1: expected the header/],
  [["@empty"], /^empty: no history in this folder/],
  [["-", "-"], /^- is the standard input: give it only once$/],
])("check %s: one clear line, exit code 2, no output", async (args, line) => {
  const { code, stdout, lines } = await check(args);
  expect(lines).toEqual([expect.stringMatching(line)]);
  expect(code).toBe(2);
  expect(stdout).toBe("");
});

test.each([
  ["--steps", "0"],
  ["--steps", "1.5"],
  ["--skew", "-1"],
  ["--skew", ""],
  ["--misses", "maybe"],
  ["--nil", "null"],
])("check %s %s is rejected with one line that names the flag", async (flag, value) => {
  const { code, lines } = await check(["@bad.log", flag, value]);
  expect(lines).toEqual([expect.stringContaining(flag)]);
  // The parser's own code, which `main` turns into 2.
  expect(code).toBeLessThan(0);
});

test("--initial accepts a map in JSON or EDN syntax", async () => {
  writeFileSync(join(folder, "bank.edn"), sequence("read -> {0 60, 1 40}"));
  for (const initial of ['{"0":60,"1":40}', '{"0": 60, "1": 40}', "{0 60, 1 40}"]) {
    expect(await check(["@bank.edn", "--initial", initial])).toMatchObject({ code: 0 });
  }
  expect(await check(["@bank.edn", "--initial", '{"0":70,"1":31}'])).toMatchObject({ code: 1 });
  expect(await check(["@bank.edn", "--initial", "9007199254740993"])).toMatchObject({ code: 1 });
  expect(await check(["@bank.edn", "--initial", "much"])).toMatchObject({ code: 2 });
});

test("check does not treat node logs in a Jepsen run folder as histories", async () => {
  for (const file of ["history.edn", "other.edn", "independent/1/history.edn"]) {
    mkdirSync(dirname(join(folder, "store", "run", file)), { recursive: true });
    writeFileSync(join(folder, "store", "run", file), sequence("write 1", "read nil -> 1"));
  }
  for (const file of ["jepsen.log", "results.edn", "n1/etcd.log", "elle/G1c.txt"]) {
    mkdirSync(dirname(join(folder, "store", "run", file)), { recursive: true });
    writeFileSync(join(folder, "store", "run", file), "started\n");
  }
  for (const path of ["@store", "@store/run"]) {
    const { code, stdout, lines } = await check([path]);
    expect([code, lines]).toEqual([0, [""]]);
    expect(stdout).toContain("3 histories: 3 linearizable");
  }
});

/** A report of etcd in which one client reads what the other one wrote. */
function writeReport(name: string, ...files: readonly (readonly [client: 1 | 2, file: string])[]): void {
  const pair = { Key: "x", Value: { Value: "1" } };
  const Txn = { OperationsOnSuccess: [{ Type: "put-operation", Put: pair }] };
  const operations = {
    1: { Input: { Type: "txn", Txn }, Output: { Txn: { Results: [{}] }, Revision: 2 }, Call: 1, Return: 2 },
    2: {
      Input: { Type: "range", Range: { Start: "x" }, LeaseGrant: null },
      Output: { Range: { KVs: [{ ...pair, ModRevision: 2 }] }, Revision: 2 },
      Call: 3,
      Return: 4,
    },
  };
  for (const [client, file] of files) {
    const text = JSON.stringify({ ClientId: client, ...operations[client] });
    mkdirSync(join(folder, name, `client-${client}`), { recursive: true });
    writeFileSync(join(folder, name, `client-${client}`, file), file.endsWith(".gz") ? gzipSync(text) : text);
  }
}

test("check reads gzipped etcd client files, and ignores a gzipped duplicate", async () => {
  writeReport("packed", [1, "operations.json.gz"], [2, "operations.json"], [2, "operations.json.gz"]);
  const { code, stdout } = await check(["@packed"]);
  expect(code).toBe(0);
  expect(stdout).toContain("2 operations");
  const { lines } = await check(["@packed/client-2/operations.json.gz"]);
  expect(lines).toEqual([expect.stringContaining("only one of 2 clients")]);
});

test("check rejects the folder of a single etcd client from a multi-client report", async () => {
  writeReport("report", [1, "operations.json"], [2, "operations.json"]);
  const { code, lines } = await check(["@report/client-2"]);
  expect([code, lines]).toEqual([2, [expect.stringContaining("only one of 2 clients")]]);
});

test("check writes out the operations of a violation whose values do not fit in the table", async () => {
  const [given, found] = ["a", "b"].map((last) => "0123456789".repeat(5) + last);
  const line = (type: string, f: string, value: unknown) => JSON.stringify({ process: 0, type, f, value });
  const lines = [
    line("invoke", "write", given),
    line("ok", "write", given),
    line("invoke", "read", null),
    line("ok", "read", found),
  ];
  writeFileSync(join(folder, "long.jsonl"), lines.join("\n"));
  const { code, stdout } = await check(["@long.jsonl"]);
  expect(code).toBe(1);
  expect(stdout).toContain(`line 3: read → ok "${found}"`);
});
