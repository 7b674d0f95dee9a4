/** The start of several replicas, from their calls and their endings. */
import { expect, test } from "vitest";
import { Secrets } from "../../../sim/engine/text/secrets.ts";
import type { LiveCall } from "../../../sim/services/calls/live-call.ts";
import { replicasIn, tryStart, watchFirstStart } from "../../../sim/services/trials/faults/replicas.ts";
import type { Site } from "../../../sim/services/trials/site.ts";
import type { TrialContext } from "../../../sim/services/trials/trial-context.ts";
import { TrialRunner } from "../../../sim/services/trials/trial-runner.ts";
import { answer, call } from "./race-data.ts";
import { listing, scriptedSite } from "./scripted-site.ts";

const SERVICES = new Map(Object.entries({ a: "api", b: "api", worker: "worker", db: "db", standby: "db" }));

interface Start {
  readonly calls: readonly LiveCall[];
  readonly ended?: readonly string[];
  /** The calls of a replica that starts later. */
  readonly later?: readonly LiveCall[];
}

function siteOf({ calls, ended = [], later = [] }: Start): Site {
  const site = scriptedSite({ "POST /a": listing() });
  const all = site.calls.all as LiveCall[];
  all.push(...calls);
  const inject = (): void =>
    void all.push(
      ...later.map((each) => ({ ...each, sentAt: { ...each.sentAt, timeUs: site.nowUs() + 1 } })),
    );
  const endings = ended.map((machine) => ({ machine, how: "with code 1", lastWords: "", atUs: 1 }));
  return {
    ...site,
    driver: { ...site.driver, inject },
    services: SERVICES,
    roleOf: (machine) => (SERVICES.get(machine) === "db" ? "store" : "program"),
    endings: () => endings,
  };
}

const made = (from: string, kind: string, rest: Partial<LiveCall> = {}): LiveCall => ({
  ...call("start", kind, { from, writes: ["plans"] }),
  ...rest,
});
const byBoth = (kind: string, rest?: Partial<LiveCall>): LiveCall[] => [
  made("a", kind, rest),
  made("b", kind, rest),
];
const INSERT = "insert into plans";
const endingWith = (kind: string, status = "OK"): LiveCall[] =>
  ["a", "b"].flatMap((from) => {
    const end = call("start", kind, { from, status });
    return [made(from, INSERT, { transaction: from }), { ...end, transaction: from }];
  });

test("only programs that run on several machines are listed as replicas", () => {
  expect(replicasIn(siteOf({ calls: [] }))).toEqual([["a", "b"]]);
});

test.each<[string, Start, string | undefined]>([
  ["one dies after an answer", { calls: byBoth("create"), ended: ["b"] }, "replica-dies"],
  ["one dies once more than the other", { calls: byBoth("create"), ended: ["a", "b", "b"] }, "replica-dies"],
  ["both die alike", { calls: byBoth("create"), ended: ["a", "b"] }, undefined],
  ["one dies without an answer", { calls: byBoth("create", { answer: null }), ended: ["b"] }, undefined],
  ["one and a worker insert", { calls: [made("a", INSERT), made("worker", INSERT)] }, undefined],
  [
    "both insert after the start",
    { calls: byBoth(INSERT, { sentAt: { timeUs: 1e9, event: 0, order: 0 } }) },
    undefined,
  ],
  [
    "one dies before its call",
    { calls: byBoth("create", { sentAt: { timeUs: 2, event: 0, order: 0 } }), ended: ["b"] },
    undefined,
  ],
  ["both insert", { calls: byBoth(INSERT) }, "seeded-twice"],
  ["both insert and commit", { calls: endingWith("commit") }, "seeded-twice"],
  ["both roll back", { calls: endingWith("rollback") }, undefined],
  ["both commits fail", { calls: endingWith("commit", "ROLLBACK") }, undefined],
  ["each start inserts", { calls: byBoth(INSERT), later: [made("a", INSERT)] }, undefined],
  ["one inserts twice", { calls: [made("a", INSERT), made("a", INSERT)] }, undefined],
  ["they insert different rows", { calls: [made("a", INSERT), made("b", `${INSERT} 2`)] }, undefined],
  ["both insert unless it is there", { calls: byBoth(`${INSERT} on conflict do nothing`) }, undefined],
  [
    "one insert fails",
    { calls: [made("a", INSERT), call("start", INSERT, { from: "b", status: "23505" })] },
    undefined,
  ],
  [
    "one inserts no row",
    { calls: [made("a", INSERT), call("start", INSERT, { from: "b", body: "INSERT 0" })] },
    undefined,
  ],
])(
  "two replicas that start at once are reported only if starting together does harm: %s",
  async (_, start, rule) => {
    const runner = await TrialRunner.open(siteOf(start), 0);
    const context = { runner, requestOf: () => answer(200).request, secrets: new Secrets() };
    const pair = { before: [], requests: ["r1", "r1"] as [string, string], reads: [], settleMs: 0 };
    const { suspect, faults } = await tryStart(context as unknown as TrialContext, pair);
    expect(suspect?.describe().rule).toBe(rule);
    expect(faults).toMatchObject([rule === undefined ? { held: 2, failed: 0 } : { held: 0, failed: 1 }]);
  },
);

test.each([
  ["create table if not exists a", null, false, true],
  ["create table if not exists a", "1", false, false],
  ["create table if not exists a", null, true, false],
  ["create table a", null, false, false],
])(
  'at first startup, "%s" (transaction %s, is a response: %s) is delayed to provoke a race: %s',
  (kind, transaction, isAnswer, expected) => {
    const site = scriptedSite({});
    let isProlonged = false;
    site.calls.listen = (listener) => {
      listener(made("a", kind, { transaction }), isAnswer, { prolong: () => (isProlonged = true) } as never);
      return () => {};
    };
    watchFirstStart(site, false)();
    expect(isProlonged).toBe(expected);
  },
);

test("the simultaneous-startup test starts the second replica 1 ms after the first", async () => {
  const site = siteOf({ calls: byBoth(INSERT) });
  const downUs: number[] = [];
  site.driver.inject = (_effect, _name, { untilUs }) => void downUs.push(untilUs - site.nowUs());
  const context = { runner: await TrialRunner.open(site, 0), requestOf: () => answer(200).request };
  await tryStart(context as unknown as TrialContext, {
    before: [],
    requests: ["r1", "r1"],
    reads: [],
    settleMs: 0,
  });
  expect(downUs).toEqual([1000]);
});
