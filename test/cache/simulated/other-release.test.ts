import { expect, test } from "vitest";
import { startsOf } from "../../../sim/cache/adapter/other-release.ts";
import {
  CacheError,
  createCache,
  openCache,
  policies,
  type Policy,
  StoppedError,
  UnavailableError,
} from "../../../src/index.ts";

test("another release's errors pass instanceof checks for the matching error classes only", () => {
  class OtherError extends Error {}
  class OtherStoppedError extends OtherError {}
  const errors = { CacheError: OtherError, StoppedError: OtherStoppedError };
  const module = { createCache, openCache, policies, ...errors };
  startsOf({ path: "../old", module }, policies[0] as Policy);
  const stopped = new OtherStoppedError();
  expect([stopped instanceof CacheError, stopped instanceof StoppedError]).toEqual([true, true]);
  expect(stopped instanceof UnavailableError).toBe(false);
  expect(new OtherError() instanceof StoppedError).toBe(false);
  expect(new StoppedError() instanceof CacheError).toBe(true);
});
