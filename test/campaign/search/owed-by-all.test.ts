import { expect, test } from "vitest";
import { knownInvariants as invariants } from "../../../sim/cache/invariants/index.ts";
import { UNIVERSAL_CHECKS } from "../../../sim/campaign/search/finding-causes.ts";
import { assertionsHold } from "../../../sim/engine/check/invariants/assertions-hold.ts";

test("UNIVERSAL_CHECKS lists exactly the invariants marked isUnconditional", () => {
  const unconditional = [...invariants, assertionsHold].filter(
    ({ isUnconditional }) => isUnconditional === true,
  );
  expect(new Set(unconditional.map(({ name }) => name))).toEqual(UNIVERSAL_CHECKS);
});
