import { expect, test } from "vitest";
import { soundPolicies } from "../../../sim/cli/known.ts";
import { type Cache, IndeterminateError, type KeyChange } from "../../../src/index.ts";
import { inNamespaces, outcomeOf, repeatedly } from "../../support/api-runs.ts";

const REPEATING = ["paxos", "multi-paxos"];

const older = (change: KeyChange): KeyChange => ({
  ...change,
  version: change.version.replace(/^\d+/, (counter) => String(Number(counter) - 1)),
});

/** What a run finds wrong if listeners get these in place of each change. */
async function problemsOf(policy: string, heard: (change: KeyChange) => KeyChange[]): Promise<string[]> {
  // The second operation listens.
  const { violations } = await outcomeOf({ ...repeatedly("follow", 2), policy }, (cache) => ({
    followChanges: (listener) =>
      cache.followChanges((change) =>
        (change === null ? [null] : heard(change)).forEach((each) => listener(each)),
      ),
  }));
  return violations.map(({ summary }) => summary);
}

test.each(soundPolicies)(
  "under %s, a change notification with an outdated version is a violation, except for policies that can apply a write twice",
  async (policy) => {
    expect(await problemsOf(policy, (change) => [older(change), change])).toEqual(
      REPEATING.includes(policy) ? [] : [expect.stringContaining('"a" has the version')],
    );
  },
);

test.each(REPEATING)(
  "under %s, a listener that misses the final version of a write is a violation",
  async (policy) => {
    expect(await problemsOf(policy, (change) => [older(change)])).toEqual([
      expect.stringContaining("has not heard of the version"),
    ]);
  },
);

test("a write that listeners heard of but that later reads as missing is a violation only if it was acknowledged", async () => {
  const failing = (status: "failed" | "stored") =>
    inNamespaces((part) => ({
      async setMany(...given: Parameters<Cache["setMany"]>) {
        const written = await part.setMany(...given);
        return new Map(written).set("d", { status, error: new IndeterminateError("no room", null) });
      },
      read: async (...[key, options]: Parameters<Cache["read"]>) => ({
        ...(await part.read(key, options)),
        ...(key === "d" && { version: null }),
      }),
    }));
  const problemsWith = async (status: "failed" | "stored") => {
    const { violations } = await outcomeOf(repeatedly("follow", 2), failing(status));
    return violations.map(({ summary }) => summary);
  };
  expect(await problemsWith("failed")).toEqual([]);
  expect(await problemsWith("stored")).toEqual([expect.stringContaining('"d" has the version null')]);
});
