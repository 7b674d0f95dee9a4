/** Conformance tests for `SystemEffects`, which every kind of data store must pass. */
import { beforeAll, describe, expect, test } from "vitest";
import type { Effect } from "../../../sim/services/stores/effect.ts";
import { type Observed, observeEffects, type StoreUnderTest } from "../../support/observe-effects.ts";

export interface ExpectedStore extends StoreUnderTest {
  /** The effect of `insert(name)`. */
  readonly item: (id: number, name: string) => Omit<Effect, "count">;
  /** The effects of `churn()`, in any order. */
  readonly churned: readonly (readonly [count: number, table: string, row: object, isTemporary?: true])[];
}

export const rowIn =
  (table: string, key = "id", machine = "db"): ExpectedStore["item"] =>
  (id, name) => ({
    machine,
    table,
    row: { [key]: id, name },
    keyFields: [key],
  });

export function describeEffects(
  name: string,
  store: ExpectedStore,
  observe: (store: StoreUnderTest) => Promise<Observed[]> = observeEffects,
): void {
  describe(`tracking data changes on ${name}`, () => {
    let seen: Observed;
    let again: Observed;
    beforeAll(async () => {
      [seen, again] = (await observe(store)) as [Observed, Observed];
    });
    const item = (id: number, text: string, count: number): Effect => ({ ...store.item(id, text), count });

    test("reports no change for an idle system, and takes no virtual time", () => {
      expect([seen.idle, seen.idleUs]).toEqual([[], 0]);
    });

    test("reports an insert as one added row", () => {
      expect(seen.inserted).toEqual([item(2, "new", 1)]);
    });

    test.runIf(store.isAppendOnly !== true)(
      "reports an update as a removed and an added row, and a delete as a removed row",
      () => {
        expect(seen.updated).toEqual([item(1, "seed", -1), item(1, "changed", 1)]);
        expect(seen.removed).toEqual([item(1, "changed", -1)]);
      },
    );

    test("reports rows of every data type as plain JSON", () => {
      const found = seen.churned.map(({ count, table, row, isTemporary }) => [
        count,
        table,
        row,
        ...(isTemporary ? [true] : []),
      ]);
      expect(found).toEqual(expect.arrayContaining([...store.churned]));
      expect(found).toHaveLength(store.churned.length);
    });

    test("undo restores the exact data and is not itself reported as a change", () => {
      const undone = { isUndone: true, effects: [], dump: seen.dump };
      expect(seen.undos).toEqual([undone, undone]);
    });

    test.runIf(store.holds !== undefined)(
      "does not report uncommitted work, whose lock prevents an undo",
      () => {
        expect(seen.held).toEqual({ effects: [], isUndone: store.holds === "no lock" });
      },
    );

    test("a reboot restores the data and id sequences, even with an open transaction or after a crash", () => {
      const rebooted = { effects: [], dump: seen.dump, id: seen.id };
      expect(seen.reboots).toEqual([rebooted, rebooted]);
      expect(seen.churnedAgain).toBe(seen.churned.length + 1);
      expect(seen.endingCount).toBe(1);
    });

    test.runIf(store.hasSequence)("can move a sequence to a separate id range", () => {
      expect(seen.separatedId).toBe(100_000);
    });

    test("gives the same results in a second run", () => {
      expect(again).toEqual(seen);
    });
  });
}
