import { afterEach, expect, test, vi } from "vitest";
import { HeldLock } from "../../../src/operations/locks/held-lock.ts";
import { outcomeOf, repeatedly } from "../../support/api-runs.ts";

afterEach(() => void vi.restoreAllMocks());

test.each(["paxos", "multi-paxos"])(
  "under %s, a holder that relies on its lock for too long is caught",
  async (policy) => {
    async function problems(): Promise<string[]> {
      const { violations } = await outcomeOf({ ...repeatedly("lock", 6), policy }, () => ({}));
      return violations.map(({ summary }) => summary);
    }
    expect(await problems()).toEqual([]);
    vi.spyOn(HeldLock.prototype, "heldUntilMs", "get").mockImplementation(function (this: {
      untilMs: number;
    }) {
      return this.untilMs + 20;
    });
    expect(await problems()).toContainEqual(expect.stringContaining("for more than nine tenths"));
  },
);
