/** What a survey leaves out when time is short. */
import { randomUUID } from "node:crypto";
import { expect, test } from "vitest";
import { testedLines } from "../../../sim/campaign/report/campaign/tested-lines.ts";
import type { CampaignRow } from "../../../sim/campaign/search/ledger.ts";
import { emptyTally } from "../../../sim/campaign/search/tally.ts";
import { pairCounts, recounted } from "../../../sim/services/search/pair-counts.ts";
import { cutShort } from "../../../sim/services/machine-file/cut-survey.ts";
import { findPairs } from "../../../sim/services/trials/catalog.ts";
import { defined } from "../../support/defined.ts";
import { listing, type Routes, scriptedSite, sourceOf } from "../trials/scripted-site.ts";

const TABLES = ["a", "b", "c"];

/** Each write takes 100 seconds when it is first sent. */
async function survey(key: string, limitSeconds: number) {
  const sent = new Set<string>();
  const routes: Routes = { "GET /all": listing(...TABLES) };
  for (const table of TABLES)
    routes[`POST /${table}`] = async ({ read, write }) => {
      sent.add(table);
      await write({ [table]: { count: (await read(table)).length } });
    };
  const options = {
    sources: [sourceOf(routes)],
    readyMs: 0,
    labelOf: String,
    settings: {},
    listsRaces: true,
  };
  const catalogs = await cutShort(
    findPairs,
    [key],
    () => 1000 * (limitSeconds - 100 * sent.size),
  )(scriptedSite(routes), options);
  const {
    isCut = false,
    skipped = [],
    pairs,
  } = defined(catalogs.find(({ scenario }) => scenario === "races"));
  expect(pairs.length).toBeGreaterThan(0);
  return { sent: [...sent], isCut, leftOut: skipped.map(({ request }) => request) };
}

/** A service whose writes lose updates. Each write takes `writeMs` of the budget, by default a second. */
async function racesOf(limits: { writesMax?: number; writeMs?: number; onlyFirstPairs?: boolean }) {
  let sentCount = 0;
  const routes: Routes = { "GET /all": listing(...TABLES) };
  for (const table of TABLES)
    routes[`POST /${table}`] = async ({ read, write }) => {
      sentCount++;
      await write({ [table]: { count: (await read(table)).length } });
    };
  const { writesMax, writeMs = 1000, onlyFirstPairs } = limits;
  const surveyor =
    writesMax === undefined
      ? findPairs
      : cutShort(findPairs, [randomUUID()], () => writeMs * (writesMax - sentCount));
  const options = {
    sources: [sourceOf(routes)],
    readyMs: 0,
    labelOf: String,
    settings: {},
    listsRaces: true,
  };
  const catalogs = await surveyor(scriptedSite(routes), { ...options, onlyFirstPairs });
  return { ...defined(catalogs.find(({ scenario }) => scenario === "races")), sentCount };
}

test("preparing only the first stage of a race search sends under half the requests of a full preparation", async () => {
  const [first, whole] = [await racesOf({ onlyFirstPairs: true }), await racesOf({})];
  expect(first.pairs.map(({ routes }) => routes)).toEqual(
    TABLES.map((table) => [`POST /${table}`, `POST /${table}`]),
  );
  expect(first.pairs).toEqual(whole.pairs.slice(0, 3));
  expect(first.sentCount).toBeLessThan(whole.sentCount / 2);
  expect([first.isFirstStage, whole.isFirstStage]).toEqual([true, undefined]);
});

test("with little time, the race search tests only the routes that it has probed, and lists the others as left out", async () => {
  const { sentCount, pairs } = await racesOf({ onlyFirstPairs: true });
  const ample = await racesOf({ onlyFirstPairs: true, writesMax: 20 * sentCount });
  expect([ample.isFirstStage, ample.isCut, ample.pairs]).toEqual([true, undefined, pairs]);

  const tight = await racesOf({ onlyFirstPairs: true, writesMax: sentCount / 2 });
  expect([tight.isFirstStage, tight.isCut]).toEqual([true, true]);
  expect(tight.pairs.map(({ routes }) => routes)).toEqual([["POST /a", "POST /a"]]);
  expect(tight.sentCount).toBeLessThanOrEqual(sentCount / 3);
  const tally = { ...emptyTally, seedCount: 1, ...pairCounts(tight, 1, { pairs: 1 }) };
  expect(testedLines([{ policy: "a.sim.ts", tally } as CampaignRow])).toContain(
    "Not tested: 2 of 3 routes that change data, because they were left out to stay within --time-budget: POST /b; POST /c",
  );
});

test("results of a race search's first stage are credited to the right routes once the full list of races is known", async () => {
  const [first, whole] = [await racesOf({ onlyFirstPairs: true }), await racesOf({})];
  const tally = { ...emptyTally, seedCount: 2, ...pairCounts(first, 1, { pairs: 1, orders: 4 }) };
  const verdicts = new Map([
    [1, true],
    [2, false],
  ]);
  const part = { seeds: { first: 1, last: 2 }, tally, busyMs: 0, failedSeeds: [], verdicts };
  const { obligations, skipped, ...counts } = defined(recounted(part, whole).tally.races);
  expect(counts).toMatchObject({ pairs: 1, orders: 4, pairsInAll: whole.pairs.length });
  expect(skipped).toBeUndefined();
  expect(defined(obligations).map(({ request, pairs, why }) => [request, pairs, why])).toEqual([
    ["POST /a", 1, undefined],
    ["POST /b", 0, expect.stringContaining("never overlapped")],
    ["POST /c", 0, undefined],
  ]);
});

test("a short time budget stops the listing of requests to race early, to leave time for the search", async () => {
  const writesMax = 2 * (await racesOf({})).sentCount;
  const [short, long] = [
    await racesOf({ writesMax, writeMs: 12_000 / writesMax }),
    await racesOf({ writesMax }),
  ];
  expect([short.isCut, long.isCut]).toEqual([true, undefined]);
  expect(short.pairs.length).toBeGreaterThan(0);
});

test("if time runs out while listing requests to race, those found so far are kept and the unfinished route is named", async () => {
  const whole = await racesOf({});
  const cut = await racesOf({ writesMax: whole.sentCount - 1 });
  expect(cut.sentCount).toBeLessThan(whole.sentCount);
  expect(cut.isCut).toBe(true);
  expect(cut.pairs.slice(0, 3)).toEqual(whole.pairs.slice(0, 3));
  const unfinished = { request: "POST /c", why: "the search ended before all competing requests were found" };
  expect(cut.skipped).toContainEqual({ request: "POST /c", why: "cut short before all trials were listed" });
  expect(cut.obligations).toContainEqual(expect.objectContaining(unfinished));
  expect(defined(whole.obligations).map(({ why }) => why)).toEqual([undefined, undefined, undefined]);
});

test("if time runs out while planning faults, each route keeps one race to test, and routes without faults are listed", async () => {
  let faultsAreDue = false;
  const routes: Routes = { "GET /all": listing(...TABLES) };
  for (const table of TABLES)
    routes[`POST /${table}`] = async ({ read, write }) => {
      await write({ [table]: { count: (await read(table)).length } });
    };
  const catalogs = await findPairs(scriptedSite(routes), {
    sources: [sourceOf(routes)],
    readyMs: 0,
    labelOf: String,
    settings: {},
    listsRaces: true,
    isOutOfTime: () => faultsAreDue,
    *choose(operations) {
      yield* operations;
      faultsAreDue = true;
    },
  });
  const [faults, races] = [defined(catalogs[0]), defined(catalogs[1])];
  expect([faults.isCut, races.isCut]).toEqual([true, true]);
  expect([...new Set(faults.pairs.flatMap((pair) => pair.routes ?? []))]).toEqual(["POST /a"]);
  expect(faults.skipped).toContainEqual({
    request: "POST /c",
    why: "cut short before all trials were listed",
  });
  expect(races.pairs.slice(0, 3).map((pair) => pair.routes)).toEqual(
    TABLES.map((table) => [`POST /${table}`, `POST /${table}`]),
  );
});

test("with too little time to probe all write routes, each run continues with the routes that the last one skipped", async () => {
  const key = randomUUID();
  expect(await survey(key, 500)).toEqual({ sent: ["a", "b"], isCut: true, leftOut: ["POST /c"] });
  expect(await survey(key, 500)).toEqual({ sent: ["c"], isCut: true, leftOut: ["POST /a", "POST /b"] });
  expect(await survey(key, 500)).toMatchObject({ sent: ["a", "b"] });
  expect(await survey(key, 1000)).toEqual({ sent: TABLES, isCut: false, leftOut: [] });
});
