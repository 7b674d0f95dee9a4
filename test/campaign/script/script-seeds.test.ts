import { afterEach, expect, test, vi } from "vitest";
import { scriptSeeds } from "../../../sim/campaign/script/script-options.ts";

afterEach(() => void vi.unstubAllEnvs());

test.each([
  ["", "", 1, 5],
  ["0", "100", 0, 0],
  [" 7\r", "", 7, 7],
  ["", "100", 1, 100],
  ["", "30..40", 30, 40],
])("CACHE_SIM_SEED=%j and CACHE_SIM_SEEDS=%j select the seeds %i to %i", (one, many, first, last) => {
  vi.stubEnv("CACHE_SIM_SEED", one).stubEnv("CACHE_SIM_SEEDS", many);
  expect(scriptSeeds({ seeds: 5 })).toEqual({ first, last });
  expect(scriptSeeds({ seed: 3 })).toEqual({ first: 3, last: 3 });
});

test.each([
  ["CACHE_SIM_SEED", "1.5"],
  ["CACHE_SIM_SEEDS", "0"],
  ["CACHE_SIM_SEEDS", "9..2"],
  ["CACHE_SIM_SEEDS", "many"],
])("the invalid environment variable %s=%s is rejected", (name, value) => {
  vi.stubEnv(name, value);
  expect(() => scriptSeeds({})).toThrow(`${name}: expected`);
});
