import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { faultListText, type PlacedFault } from "../../../sim/campaign/script/placed-fault.ts";
import { simulate } from "../../../sim/cli/entries/index.ts";

test("a printed list of faults evaluates to the same list, whatever the keys contain", () => {
  const keys = ["plain", "it's", 'a "quote"', "back\\slash\\", "line\nbreak", "${x}`"];
  const faults = keys.map((key) => ({
    call: `get(${JSON.stringify(key)}) on n1`,
    kind: "partition",
    left: ["n1"],
    lastsMs: 0.5,
  }));
  expect(runInNewContext(faultListText(faults))).toEqual(faults);
});

test.each([
  [{ kind: "crsh", lastsMs: 1 }, /kind: .*did you mean "crash"/i],
  [{ kind: "crash", machine: "n9", lastsMs: 1 }, /n9/],
  [{ kind: "crash", machine: "n1" }, /lastsMs: expected a number/],
  [{ kind: "crash", machine: "n1", lastsMs: 1, cal: "get" }, /cal/],
  [{ kind: "late", lastsMs: 1 }, /call: expected the timer/],
  [{ kind: "late", call: "x", nth: 0, lastsMs: 1 }, /nth: expected a whole number/],
  [{ kind: "pause", call: "x", moment: "later", machine: "n1", lastsMs: 1 }, /moment: expected one of/],
  [null, /expected an object/],
])("the option faults rejects %j", async (fault, message) => {
  const run = simulate({ faults: [fault as PlacedFault] }, () => {});
  await expect(run).rejects.toThrow(/^simulate: faults\[0\]: /);
  await expect(run).rejects.toThrow(message);
});
