/** Each check passes on the cache with evidence, and catches a bug that is planted in the same run. */
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { cacheSystem, createCacheSystem } from "../../../sim/cache/cache.ts";
import { knownInvariants } from "../../../sim/cache/invariants/index.ts";
import { type Plan, planSchema } from "../../../sim/engine/contract/plan.ts";
import type { System } from "../../../sim/engine/contract/system.ts";
import { registry } from "../../../sim/cli/known.ts";
import { planOf } from "../../../sim/engine/registry/registry.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { replay } from "../../../sim/engine/trace/replay.ts";
import { createCache, type Disk, openCache, policies } from "../../../src/index.ts";
import { defined } from "../../support/defined.ts";
import { loadedScenario } from "../../support/scenario-files.ts";

const regression = (name: string): Plan =>
  planSchema.parse(JSON.parse(readFileSync(`scenarios/regressions/${name}.json`, "utf8")));

async function judged(plan: Plan, system = cacheSystem) {
  const invariant = defined(knownInvariants.find(({ name }) => name === plan.invariants[0]));
  const { violations, record } = await run(plan, { system, invariants: [invariant] });
  return {
    summaries: violations.filter(({ endedBy }) => endedBy === undefined).map(({ summary }) => summary),
    evidence: defined(invariant.evidence)(record, () => false),
  };
}

async function expectCaught(plan: Plan, system: System, summary: RegExp): Promise<void> {
  const sound = await judged(plan);
  expect(sound.summaries).toEqual([]);
  expect(sound.evidence.checked).toBeGreaterThan(0);
  expect((await judged(plan, system)).summaries[0]).toMatch(summary);
}

const openedBy = (open: typeof openCache): System =>
  createCacheSystem(policies, { createCache, openCache: open });

const withDisk = (change: (disk: Disk) => Partial<Disk>): System =>
  openedBy((options) => {
    const disk = defined(options?.disk);
    return openCache({ ...options, disk: { ...disk, ...change(disk) } });
  });

const withFixedReadiness = (whyNotReady: string | null): System => ({
  ...cacheSystem,
  boot(machine, plan) {
    const node = cacheSystem.boot(machine, plan);
    return {
      ...node,
      status() {
        const status = node.status?.() ?? null;
        return status && { ...status, whyNotReady };
      },
    };
  },
});

const damagedLog = regression("damaged-log-serves-old-values");

/** A single server gets one write a second, and its disk is full from 2 s to 4 s. */
const fullDisk: Plan = {
  ...damagedLog,
  overBudget: undefined,
  thresholds: undefined,
  operations: Array.from({ length: 14 }, (_, second) => ({
    id: `c1#${second + 1}`,
    client: "c1",
    atMs: 1000 * second + 100,
    f: "set",
    key: "k1",
    input: { value: `v${second}` },
  })),
  faults: [{ kind: "full-disk", machine: "n1", startMs: 2000, endMs: 4000 }],
  phases: { healMs: 14_000, settleMs: 14_500, endMs: 15_000 },
};

describe("the check that nodes report their readiness truthfully", () => {
  test.each(["multi-paxos", "chain"])(
    "catches a node of %s that reports ready although all its operations fail",
    async (policy) => {
      const summary = /^n1 reported ready at .* although all 5 operations/;
      await expectCaught(
        { ...regression("ready-without-a-majority"), policy },
        withFixedReadiness(null),
        summary,
      );
    },
  );

  test("lets a node report ready when its reads fail only because their one key depends on a crashed machine", async () => {
    const given = regression("ready-without-a-majority");
    const plan: Plan = {
      ...given,
      policy: "chain",
      overBudget: undefined,
      // The tail of this key's chain is n3.
      operations: given.operations.map((operation) => ({ ...operation, key: "k9" })),
      faults: [{ kind: "crash", machine: "n3", startMs: 2000, endMs: 11_500, keepsDisk: true }],
    };
    const invariants = knownInvariants.filter(({ name }) => name === "honest-readiness");
    const { violations, statistics } = await run(plan, { system: cacheSystem, invariants });
    expect(statistics.operations.fail).toBe(5);
    expect(violations).toEqual([]);
  });

  test("catches a node that is never ready", async () => {
    const plan = { ...fullDisk, invariants: ["honest-readiness"] };
    expect((await judged(plan)).summaries).toEqual([]);
    expect((await judged(plan, withFixedReadiness("starting"))).summaries[0]).toMatch(/^n1 was not ready/);
  });
});

describe("the check for unreported failures", () => {
  const invariants = ["no-silent-failure"];
  const withoutEvents = openedBy((options) => openCache({ ...options, onEvent() {} }));
  const withFrozenMetrics = openedBy(async (options) => {
    const cache = await openCache(options);
    const stats = { ...cache.getStats(), discards: 0 };
    return { ...cache, getStats: () => stats };
  });

  test.each([
    ["a full disk without an event", fullDisk, withoutEvents, /rejected .* but no event of n1/],
    ["a full disk without a metric", fullDisk, withFrozenMetrics, /rejected .* but no metric of n1/],
    ["discarded data without an event", damagedLog, withoutEvents, /discarded .* but no event of n1/],
    ["discarded data without a metric", damagedLog, withFrozenMetrics, /discarded .* but no metric of n1/],
  ])("catches %s", async (_, plan, system, summary) => {
    await expectCaught({ ...plan, invariants }, system, summary);
  });

  test("reports nothing as checked if no write hit the full disk", async () => {
    const plan = { ...fullDisk, policy: "abd", operations: [], invariants };
    expect((await judged(plan)).evidence).toEqual({ checked: 0, waived: 1 });
  });
});

describe("the check that rejected writes have a cause", () => {
  const invariants = ["rejections-have-causes"];
  const expiring = regression("expired-keys-fill-the-cache");

  test("catches a node that does not notice that its disk has space again", async () => {
    const staysFull = withDisk((disk) => {
      let last = Promise.resolve();
      return { append: (bytes) => (last = Promise.all([last, disk.append(bytes)]).then(() => {})) };
    });
    await expectCaught({ ...fullDisk, invariants }, staysFull, /writes on n1 failed .* to 13400/);
  });

  test("catches a cache that is full of values which should have expired", async () => {
    const ignoresTtl: System = {
      ...cacheSystem,
      boot(machine, plan) {
        const node = cacheSystem.boot(machine, plan);
        return { ...node, perform: (request) => node.perform(Object.assign({}, request, { ttlMs: null })) };
      },
    };
    await expectCaught(expiring, ignoresTtl, /^5 writes on n1 failed \(store-full\)/);
  });

  test("accepts writes that are rejected because the cache is full of unexpired keys", async () => {
    const operations = expiring.operations.map((each) => ({ ...each, input: { value: each.id } }));
    expect(await judged({ ...expiring, operations })).toEqual({
      summaries: [],
      evidence: { checked: 4, waived: 5 },
    });
  });
});

describe("the check for outdated hits after log damage", () => {
  test("catches a single server that trusts its log up to the damaged entry", async () => {
    const trustsPrefix = withDisk((disk) => ({
      async read(offset, bytesMax) {
        const log = Buffer.from(await disk.read(0, 1_000_000));
        return log.subarray(0, log.indexOf("c1:3")).subarray(offset, offset + bytesMax);
      },
    }));
    await expectCaught(damagedLog, trustsPrefix, /found "c1:1" in "price"/);
  });

  test("counts no read as checked if the bit-flip fault names a file that does not exist", async () => {
    const faults = damagedLog.faults.map((fault) => ({ ...fault, file: "misspelled" }));
    expect((await judged({ ...damagedLog, faults })).evidence).toEqual({ checked: 0, waived: 2 });
  });
});

test('the scenario "restart-after-full-disks" catches a node that acknowledges writes which its disk rejected', async () => {
  const plan = planOf(
    registry,
    { scenario: loadedScenario("restart-after-full-disks"), policy: "multi-paxos" },
    2,
  );
  const ignoresRejections = withDisk((disk) => ({
    append: (bytes, purposeOf) => disk.append(bytes, purposeOf).catch(() => {}),
  }));
  // With discovery, nodes do not start through `openCache`, where the bug is planted.
  const cluster = { ...plan.cluster, discovery: undefined };
  await expectCaught({ ...plan, cluster, invariants: ["linearizable"] }, ignoresRejections, /found/);
});

describe("the fault that gives a node another cluster's disk", () => {
  const plan = regression("leftover-volume-empties-the-cluster");

  test("installs a disk from another cluster, and replays deterministically", async () => {
    const options = { system: cacheSystem, invariants: [] };
    const [first, second] = [await replay(plan, options), await replay(plan, options)];
    expect(JSON.stringify(first.events)).toContain("other-cluster");
    expect(second.events).toEqual(first.events);
  });

  test("is recorded as not injected if it is due before the cluster has formed", async () => {
    const faults = plan.faults.map((fault) => ({ ...fault, startMs: 10 }));
    const { record } = await run({ ...plan, faults }, { system: cacheSystem, invariants: [] });
    expect(record.missedFaults).toEqual(faults);
  });

  test("still lets a wrong miss be reported on a node that kept its own disk", async () => {
    const forgets: System = {
      ...cacheSystem,
      boot(machine, booted) {
        const node = cacheSystem.boot(machine, booted);
        return {
          ...node,
          perform: (request) =>
            node.perform(request.f === "get" ? { ...request, key: "unwritten" } : request),
        };
      },
    };
    await expectCaught(plan, forgets, /on n1 .* found nothing in "k1"/);
  });
});
