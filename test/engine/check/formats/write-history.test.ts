import { expect, test } from "vitest";
import { recordedRun } from "../../../../sim/engine/check/formats/recorded-run.ts";
import { historyWriters } from "../../../../sim/engine/check/formats/write-history.ts";
import { history, record } from "../history-builder.ts";

/** What Knossos makes of a history: the value of an ok return stands for that of the call. */
test("an exported write repeats its input value in its :ok event, as Jepsen's clients do", () => {
  const run = record(history("c1 set a 0..1", "c1 compareAndSet b 2..5 expects=a", "c2 get b 6..7"));
  const text = (name: string) =>
    [...(historyWriters.find((each) => each.name === name)?.write(recordedRun(run)) ?? [])].join("");
  const returns = text("edn")
    .split("\n")
    .filter((line) => line.includes(":type :ok"))
    .map((line) => /:f :\w+, :value .*?(?=, :time)/.exec(line)?.[0]);
  expect(returns).toEqual([
    ':f :write, :value ["k" "a"]',
    ':f :cas, :value ["k" ["a" "b"]]',
    ':f :read, :value ["k" "b"]',
  ]);
  expect(text("jepsen")).toContain('0\t:ok\t:cas\t["k" ["a" "b"]]\n');
});
