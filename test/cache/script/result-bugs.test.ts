import assert from "node:assert/strict";
import { expect, test } from "vitest";
import { simulate, type SimulationFailure } from "../../../sim/cli/entries/index.ts";
import { brokenPaxos, RESULT_BUGS } from "../../support/result-bugs.ts";

test.each(RESULT_BUGS)(
  "the automatic checks detect this planted bug: $name",
  async ({ cache, plant, script }) => {
    const options = { seed: 1, report: false, cache, onUnchecked: assert.fail } as const;
    await simulate({ ...options, policy: "paxos" }, script);
    const { violations } = await simulate({ ...options, policy: brokenPaxos(plant) }, script).then(
      () => assert.fail("the broken cache passed"),
      (error: SimulationFailure) => error,
    );
    expect(violations[0]?.invariant).toMatch(/^(linearizable|exclusive-locks)$/);
  },
);
