import { expect, test } from "vitest";
import { knownInvariants as invariants } from "../../../sim/cache/invariants/index.ts";
import { UNIVERSAL_CHECKS } from "../../../sim/campaign/search/finding-causes.ts";
import { assertionsHold } from "../../../sim/engine/run/assertions/assertions-hold.ts";

test("the list of checks that apply to every policy has exactly the invariants declared as unconditional", () => {
  const unconditional = [...invariants, assertionsHold].filter(
    ({ isUnconditional }) => isUnconditional === true,
  );
  expect(new Set(unconditional.map(({ name }) => name))).toEqual(UNIVERSAL_CHECKS);
});
