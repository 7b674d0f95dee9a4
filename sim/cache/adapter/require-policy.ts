import { policyNamed, policyNames } from "../../../src/policies/index.ts";
import { didYouMean, oneOf } from "../../engine/text/suggest.ts";

/** @throws RangeError if the cache has no policy of this name */
export function requirePolicy(name: string): void {
  if (policyNamed(name) !== undefined) return;
  const expected = `expected ${oneOf("policies", policyNames)}${didYouMean(name, policyNames)}`;
  throw new RangeError(`no policy is called "${name}": ${expected}`);
}
