/** To which requests the functions of a run are put down. */
import { expect, test } from "vitest";
import type { SentOperation } from "../../../../sim/engine/contract/host.ts";
import { CodeUse } from "../../../../sim/services/machine-file/changes/code-use.ts";

const NAMES = ["boot", "login", "a", "b", "job", "conflict", "lazy"];

function started() {
  const use = new CodeUse(({ client }) => client === "setup");
  const process = { counts: new Float64Array(NAMES.length), isOver: false };
  use.evaluated({
    functions: new Map(NAMES.entries()),
    counts: process.counts,
    isOver: () => process.isOver,
  });
  function run(...names: string[]): void {
    for (const at of names.map((name) => NAMES.indexOf(name)))
      process.counts[at] = (process.counts[at] ?? 0) + 1;
  }
  /** @returns ends the request */
  function send(f: string, client = "A"): () => void {
    const sent: SentOperation = { ended: null };
    use.sent({ id: f, f, client, key: "k1", atMs: 0 }, sent);
    return () => void (sent.ended = { answer: { result: "ok", output: null, error: null }, atUs: 0 });
  }
  run("boot");
  send("POST /login", "setup")();
  run("login");
  return { use, process, run, send };
}

test("code coverage credits a function to the latest request, but to none while two requests overlap", () => {
  const { use, run, send } = started();
  send("A")();
  run("a", "login", "job");
  send("B")();
  run("b");
  const ends = [send("A"), send("B")];
  run("a", "b", "conflict");
  for (const end of ends) end();
  expect(use.take()).toEqual({
    operations: new Set(["A", "B"]),
    code: new Set(["a", "job", "b", "conflict"]),
  });
  expect(use.shared).toEqual(new Set(["boot", "login"]));
  expect(Object.fromEntries(use.byOperation)).toEqual({ A: new Set(["a", "job"]), B: new Set(["b"]) });

  send("B")();
  run("b");
  expect(use.take()).toEqual({ operations: new Set(["B"]), code: new Set(["b"]) });
});

test("code coverage lists a function that only one request ran, and forgets it when its process exits", () => {
  const { use, process, run, send } = started();
  send("A")();
  run("a", "lazy", "lazy");
  send("A")();
  run("a");
  use.take();
  expect(use.ranOnce()).toEqual(["lazy"]);
  process.isOver = true;
  use.take();
  expect(use.ranOnce()).toEqual([]);
});
