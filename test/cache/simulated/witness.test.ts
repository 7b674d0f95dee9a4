import { createSystemClock, type Clock } from "@phyxius/clock";
import { Map as Records } from "immutable";
import { describe, expect, test } from "vitest";
import { ClusterView, type SeenNode } from "../../../sim/cache/monitors/cluster-view.ts";
import { createComparisonWatch } from "../../../sim/cache/monitors/comparisons.ts";
import { createForgettingWatch, forgottenTooEarly } from "../../../sim/cache/monitors/forgetting.ts";
import { missedRead, missedWrite, tooFarAhead } from "../../../sim/cache/monitors/missed-write.ts";
import { createRefusalWatch } from "../../../sim/cache/monitors/refusals.ts";
import { createWriteOrder } from "../../../sim/cache/monitors/write-order.ts";
import type { CacheRecord } from "../../../src/index.ts";
import type { Owners } from "../../../src/base/configuration.ts";
import type { Insight, Standing } from "../../../src/base/witness.ts";

const KEY = "k";
const REPLICAS: Owners = { nodes: ["n1", "n2", "n3"], groups: [[0, 1, 2]] };

function record(counter: number, change: Partial<CacheRecord> = {}): CacheRecord {
  const version = { counter, node: "n1", incarnation: 1 };
  return { key: KEY, version, value: '"a"', expireAtMs: 1000, operation: counter, ...change };
}

function node(id: string, insight: Insight, monoMs = 0): SeenNode {
  const clock: Clock = { ...createSystemClock(), now: () => ({ monoMs, wallMs: monoMs }) as never };
  return { id, insights: [{}, insight], clock, backing: null, isUp: true };
}

/** A replica that holds the record, or has forgotten all versions up to a counter. */
function replica(
  id: string,
  held: CacheRecord | null,
  { epoch = 1, forgotten = 0, owners = REPLICAS } = {},
): SeenNode {
  return node(id, {
    voteOn: () => ({ epoch, owners, record: held, forgotten }),
    heldOf: () => held ?? undefined,
  });
}

function viewOf(nodes: readonly SeenNode[], newest?: CacheRecord, atUs = 0): ClusterView {
  return Object.assign(new ClusterView(), {
    nodes: new Map(nodes.map((each) => [each.id, each])),
    confirmed: new Map(newest && [[newest.key, { record: newest, atUs }]]),
  });
}

describe("the monitor for acknowledged writes that a read could miss", () => {
  const [old, present] = [record(1), record(2)];
  const silent = node("n2", { voteOn: () => null });

  test.each([
    {
      name: "reports a read quorum that holds only an older version",
      n2: replica("n2", old),
      isMissed: true,
    },
    {
      name: "reports a read quorum with no record on one replica and an older version on the other",
      n2: replica("n2", null),
      isMissed: true,
    },
    {
      name: "reports a replica that claims to have dropped a record that no node has dropped",
      n2: replica("n2", null, { forgotten: 2 }),
      isMissed: true,
    },
    {
      name: "accepts a replica that really has dropped the record",
      n2: replica("n2", null, { forgotten: 2 }),
      dropped: 2,
      isMissed: false,
    },
    {
      name: "accepts a write that a majority of replicas holds",
      n2: replica("n2", present),
      isMissed: false,
    },
    { name: "does not count a replica that would not vote", n2: silent, isMissed: false },
    {
      name: "does not combine replicas that are in different epochs",
      n2: replica("n2", old, { epoch: 2 }),
      isMissed: false,
    },
  ])("$name", ({ n2, dropped = 0, isMissed }) => {
    const view = viewOf([replica("n1", present), n2, replica("n3", old)], present);
    view.dropped.set(KEY, dropped);
    expect(missedWrite(view, KEY, 2) !== null).toBe(isMissed);
  });

  test("also covers an unacknowledged write once a read has returned it", () => {
    const judge = (n2: CacheRecord) =>
      missedRead(
        viewOf([replica("n1", present), replica("n2", n2), replica("n3", old)], old),
        KEY,
        "2.n1@1",
        2,
      );
    expect(judge(present)).toBeNull();
    expect(judge(old)).toMatch(/^a read has returned 2\.n1@1 of "k", and the next one can miss it: n2 has /);
  });

  test("reports during a membership change only if both replica groups could miss the write", () => {
    const among = (groups: readonly (readonly number[])[]) => {
      const owners = { nodes: ["n1", "n2", "n3", "n4"], groups };
      const held = [present, old, old, present];
      return viewOf(
        held.map((each, place) => replica(`n${place + 1}`, each, { owners })),
        present,
      );
    };
    expect(
      missedWrite(
        among([
          [0, 1, 2],
          [1, 2, 3],
        ]),
        KEY,
        2,
      ),
    ).toMatch(/^a read can miss 2\.n1@1 of "k"/);
    expect(
      missedWrite(
        among([
          [0, 1, 3],
          [1, 2, 3],
        ]),
        KEY,
        2,
      ),
    ).toBeNull();
  });
});

describe("the write order monitor", () => {
  const times = { isRelative: false, nowMs: () => 0 };

  function begin(view: ClusterView, ...records: readonly CacheRecord[]) {
    const order = createWriteOrder(view, times);
    for (const { operation } of records) order.began(`n1@1#${operation}`, KEY);
    return order;
  }

  test("reports two different writes with the same version", () => {
    const [one, other] = [record(3), record(3, { operation: 4, expireAtMs: 2000 })];
    const order = begin(viewOf([]), one, other);
    expect([order.confirmed(one), order.confirmed(one)]).toEqual([null, null]);
    expect(order.confirmed(other)).toBe('two writes of "k" have the version 3.n1@1');
  });

  test("reports a write whose version is below one acknowledged before it began", () => {
    const late = record(3);
    const order = begin(viewOf([], record(5)), late);
    order.confirmed(late);
    expect(order.ended("n1@1#3", "write")).toMatch(
      "got the version 3.n1@1, and 5.n1@1 had been confirmed before",
    );
  });

  test("reports a write that is replaced by a load that had found no value", () => {
    const written = record(3);
    const view = viewOf([]);
    const order = begin(view, written);
    order.confirmed(written);
    expect(order.ended("n1@1#3", "write")).toBeNull();
    const revision = { number: 1, node: "n2", incarnation: 1 };
    const loaded = record(4, { version: { counter: 4, node: "", incarnation: 1, revision } });
    view.confirmed.set(KEY, { record: loaded, atUs: 0 });
    expect(order.confirmed(loaded)).toBe('a load that had found nothing replaced 3.n1@1 of "k"');
  });

  test.each([
    [1, null],
    [1002, 'a load that had found nothing replaced 3.n1@1 of "k"'],
  ])(
    "lets a loaded value overwrite a write made in epoch %d only if the cache was flushed after that write",
    (epoch, problem) => {
      const [view, written] = [Object.assign(viewOf([]), { flushedIn: 1001 }), record(3)];
      const order = createWriteOrder(view, times, () => epoch);
      order.began("n1@1#3", KEY);
      order.confirmed(written);
      order.ended("n1@1#3", "write");
      const loaded = record(4, { version: { counter: 4, node: "", incarnation: 1 } });
      view.confirmed.set(KEY, { record: loaded, atUs: 0 });
      expect(order.confirmed(loaded)).toBe(problem);
    },
  );

  test.each([
    [1000, null],
    [315_360_000_000, 'a load that had found nothing replaced 3.n1@1 of "k"'],
  ])(
    "lets a load replace a write whose relative TTL ends at %d ms only if that write could have expired",
    (expireAtMs, problem) => {
      const [view, written] = [viewOf([]), record(3, { expireAtMs })];
      const order = createWriteOrder(view, { ...times, isRelative: true });
      view.acknowledged.set(KEY, written);
      const revision = { number: 1, node: "n2", incarnation: 1 };
      const loaded = record(4, { version: { counter: 4, node: "", incarnation: 1, revision } });
      view.confirmed.set(KEY, { record: loaded, atUs: 0 });
      expect(order.confirmed(loaded)).toBe(problem);
    },
  );

  test("lets a load replace a write after a timed-out delete has taken effect", () => {
    const [written, deleted] = [record(3), record(4, { value: null })];
    const view = viewOf([]);
    const order = begin(view, written, deleted);
    order.confirmed(written);
    expect([order.ended("n1@1#3", "write"), order.ended("n1@1#4", null)]).toEqual([null, null]);
    order.held(deleted);
    const revision = { number: 1, node: "n2", incarnation: 1 };
    const loaded = record(5, { version: { counter: 5, node: "", incarnation: 1, revision } });
    view.confirmed.set(KEY, { record: loaded, atUs: 0 });
    expect(order.confirmed(loaded)).toBeNull();
  });

  test("accepts a touch of a value that was loaded for a missing key", () => {
    const view = viewOf([]);
    const touch = { number: 3, node: "n1", incarnation: 1 };
    const revision = { number: 1, node: "n2", incarnation: 1, touch };
    const touched = record(3, { version: { counter: 1, node: "", incarnation: 1, revision } });
    const order = begin(view, touched);
    view.confirmed.set(KEY, { record: touched, atUs: 0 });
    expect([order.confirmed(touched), order.ended("n1@1#3", "touch")]).toEqual([null, null]);
  });
});

describe("the monitor for unjustified store-full errors", () => {
  const REFUSED = /^a write of "k" was refused because there was no room/;
  const deleted = record(2, { value: null });
  const others = (count: number) =>
    Array.from({ length: count }, (_, place) => record(1, { key: `other ${place}` }));

  test.each([
    {
      name: "reports the error if the replicas already hold the key",
      held: record(1),
      values: 2,
      isWrong: true,
    },
    {
      name: "reports the error for a deleted key if the store has capacity",
      held: deleted,
      values: 1,
      isWrong: true,
    },
    {
      name: "accepts the error for a deleted key if the store is full",
      held: deleted,
      values: 2,
      isWrong: false,
    },
    { name: "accepts the error for a new key", held: null, values: 0, isWrong: false },
  ])("$name", ({ held, values, isWrong }) => {
    const records = Records(
      [...others(values), ...(held === null ? [] : [held])].map((each) => [each.key, each]),
    );
    const self = node("n1", {
      voteOn: () => ({ epoch: 1, owners: REPLICAS, record: held, forgotten: 0 }),
      held: () => records,
    });
    const watch = createRefusalWatch(viewOf([self]), self, () => 0, 2);
    watch.began("o", KEY);
    expect(watch.ended("o", KEY, true) ?? "").toMatch(isWrong ? REFUSED : /^$/);
  });

  test.each([
    ["reports the error for a transaction whose keys all exist", "existing", 2, REFUSED],
    ["accepts the error for a transaction that also writes a new key", "new", 2, /^$/],
    ["accepts the error for a transaction when the reserve is used up", "existing", 3, /^$/],
  ])("%s", (_, other, count, expected) => {
    const self = node("n1", {
      held: () => Records(others(count).map((each) => [each.key, each])),
      voteOn: (key) => ({
        epoch: 1,
        owners: REPLICAS,
        record: key === "new" ? null : record(1),
        forgotten: 0,
      }),
    });
    const watch = createRefusalWatch(viewOf([self]), self, () => 0, 2);
    watch.changed();
    watch.transactionFailed(["o", "p"], [KEY, other], 0);
    watch.began("o", KEY);
    expect(watch.ended("o", KEY, true) ?? "").toMatch(expected);
  });

  test("accepts the error if a replica was full for a moment", () => {
    let records = Records([[KEY, deleted]]);
    const self = node("n1", {
      voteOn: () => ({ epoch: 1, owners: REPLICAS, record: deleted, forgotten: 0 }),
      held: () => records,
    });
    const watch = createRefusalWatch(viewOf([self]), self, () => 5, 1);
    watch.began("o", KEY);
    records = records.set("other", record(1, { key: "other" }));
    watch.changed();
    records = records.delete("other");
    watch.changed();
    expect(watch.ended("o", KEY, true)).toBeNull();
  });
});

test("a replica is reported if it drops a key's record while another still holds an older version", () => {
  const self = replica("n1", null);
  const forgets = (held: CacheRecord | null) =>
    forgottenTooEarly(viewOf([self, replica("n2", held)]), self, record(2));
  expect(forgets(record(1))).toBe('n1 forgot 2.n1@1 of "k", and n2 still had 1.n1@1');
  expect([forgets(record(2)), forgets(null)]).toEqual([null, null]);
});

test("a replica that stores an older version after dropping a newer record is reported", () => {
  let incarnation = 1;
  const self = replica("n1", null);
  self.insights.push({ standing: () => ({ incarnation }) as Standing });
  const view = viewOf([self]);
  const watch = createForgettingWatch(view, self);
  expect([watch.holds(record(2)), watch.holds(record(3))]).toEqual([null, null]);
  watch.forgot(record(3));
  watch.forgot(record(2));
  expect(watch.holds(record(2))).toBe('n1 holds 2.n1@1 of "k" again, though it had forgotten 3.n1@1');
  expect([watch.holds(record(3)), watch.holds(record(4))]).toEqual([null, null]);
  // A later write may go on with an earlier ballot.
  expect(watch.holds(record(1))).toBeNull();
  incarnation = 2;
  expect(watch.holds(record(2))).toBeNull();
  // Who is no replica any more drops what it held, and may be given it again.
  const former = createForgettingWatch(view, node("n4", { voteOn: () => null }));
  former.forgot(record(3));
  expect(former.holds(record(2))).toBeNull();
});

test("a loaded value is reported if its version is so high that a later write could get a lower one", () => {
  const revision = { number: 1, node: "n1", incarnation: 1 };
  const loaded = record(4, { version: { counter: 4, node: "", incarnation: 1, revision } });
  const among = (...forgotten: readonly number[]) =>
    viewOf(forgotten.map((counter, place) => replica(`n${place + 1}`, null, { forgotten: counter })));
  expect(tooFarAhead(among(3, 3, 0), loaded, 2)).toBeNull();
  expect(tooFarAhead(among(3, 2, 0), record(4), 2)).toBeNull();
  expect(tooFarAhead(among(3, 2, 0), loaded, 2)).toBe(
    'a load of "k" got the version 4.@1+1.n1@1, and a write may get a lower one: n2 had forgotten 2, n3 had forgotten 0',
  );
});

describe("the anti-entropy monitor", () => {
  const standing: Standing = {
    incarnation: 1,
    epoch: 1,
    isChanging: false,
  };
  const holder = (id: string, held: CacheRecord | undefined, change: Partial<Standing> = {}) =>
    node(id, {
      held: () => Records(held === undefined ? [] : [[KEY, held]]),
      standing: () => ({ ...standing, ...change }),
      voteOn: () => ({ epoch: 1, owners: REPLICAS, record: held ?? null, forgotten: 0 }),
    });

  function compare(own: CacheRecord | undefined, other: SeenNode, isNamed = true, dropped = "") {
    const self = holder("n1", own);
    const watch = createComparisonWatch(viewOf([self, other]), self);
    const done = watch.began("n2");
    watch.dropped(dropped);
    return done(isNamed);
  }

  test("reports a node that lacks a peer's newer record after comparing with it", () => {
    const other = holder("n2", record(2));
    expect(compare(record(2), other)).toBeNull();
    expect(compare(record(3), other)).toBeNull();
    expect(compare(record(1), other)).toBe(
      'n1 has compared what it holds with n2, and has 1.n1@1 of "k" in place of 2.n1@1',
    );
    expect(compare(undefined, other, false)).toMatch('has nothing of "k"');
  });

  test("does not report a record missing after a repair if it was dropped meanwhile or membership changed", () => {
    expect(compare(undefined, holder("n2", record(2)), true, KEY)).toBeNull();
    expect(compare(record(1), holder("n2", record(2), { epoch: 2 }))).toBeNull();
    expect(compare(record(1), holder("n2", record(2), { isChanging: true }))).toBeNull();
  });

  test("reports a node that still lacks a record after copying all of a peer's data, even during a membership change", () => {
    const [self, other] = [undefined, record(2)].map((held, place) =>
      holder(`n${place + 1}`, held, { isChanging: true }),
    ) as [SeenNode, SeenNode];
    const watch = createComparisonWatch(viewOf([self, other]), self);
    const [first, second] = [watch.beganToTakeOver("n2"), watch.beganToTakeOver("n2")];
    expect(first()).toBe('n1 has taken over everything from n2, and has nothing of "k" in place of 2.n1@1');
    watch.dropped(KEY);
    expect(second()).toBeNull();
  });

  test("reports a node that relies on a state transfer begun before a membership change", () => {
    const own = { ...standing };
    const self = node("n1", { standing: () => own });
    const watch = createComparisonWatch(viewOf([self, holder("n2", record(2))]), self);
    const [ended, goesOn] = [watch.beganToTakeOver("n2"), watch.beganToTakeOver("n2", true)];
    own.epoch++;
    expect(ended()).toBe("n1 counts on what n2 has given it before members changed");
    expect(goesOn()).toBeNull();
  });
});
