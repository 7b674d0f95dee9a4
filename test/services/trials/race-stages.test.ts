/** Races are handed over in stages while the survey goes on. */
import { expect, test } from "vitest";
import { testedLines } from "../../../sim/campaign/report/campaign/tested-lines.ts";
import type { CampaignRow } from "../../../sim/campaign/search/ledger.ts";
import { emptyTally } from "../../../sim/campaign/search/tally.ts";
import { pairCounts, recounted } from "../../../sim/services/search/pair-counts.ts";
import { findPairs } from "../../../sim/services/trials/catalog.ts";
import type { TrialCatalog } from "../../../sim/services/trials/trial-catalog.ts";
import { defined } from "../../support/defined.ts";
import { listing, type Routes, scriptedSite, sourceOf } from "./scripted-site.ts";

const TABLES = "abcdefghijklmnop".split("");

/** A service whose writes lose updates. */
function routesOf(tables: readonly string[]): Routes {
  const routes: Routes = { "GET /all": listing(...tables) };
  for (const table of tables)
    routes[`POST /${table}`] = async ({ read, write }) => {
      await write({ [table]: { count: (await read(table)).length } });
    };
  return routes;
}

/** @returns also the requests that each run has sent */
async function surveyOf(routes: Routes) {
  const stages: TrialCatalog[] = [];
  const logs: string[][] = [];
  function start() {
    const site = scriptedSite(routes);
    logs.push(site.log);
    return site;
  }
  const options = {
    sources: [sourceOf(routes)],
    readyMs: 0,
    labelOf: String,
    settings: {},
    listsRaces: true,
  };
  const pause = (stage: TrialCatalog) => (stages.push(stage), Promise.resolve(start()));
  const catalogs = await findPairs(start(), { ...options, pause });
  return { stages, logs, whole: defined(catalogs.find(({ scenario }) => scenario === "races")) };
}

const racedIn = ({ pairs }: TrialCatalog) => pairs.map(({ routes }) => [...new Set(routes)].join());

test("the first routes are raced before the others are probed, and each route before any variant is sent", async () => {
  const { stages, logs, whole } = await surveyOf(routesOf(TABLES));
  const [first, second] = [defined(stages[0]), defined(stages[1])];
  expect(stages).toHaveLength(2);
  expect(racedIn(first)).toEqual(["POST /a", "POST /b"]);
  expect(new Set(logs[0])).toEqual(new Set(["GET /all", "POST /a", "POST /b"]));
  expect(racedIn(second)).toEqual(TABLES.map((table) => `POST /${table}`));
  expect(whole.pairs.slice(0, TABLES.length)).toEqual(second.pairs);
  expect(whole.stages?.map(({ lastSeed }) => lastSeed)).toEqual([2, 16]);
  expect([first.isPartial, second.isPartial, whole.isPartial]).toEqual([true, true, undefined]);

  const tally = { ...emptyTally, seedCount: 1, ...pairCounts(first, 1, { pairs: 1 }) };
  expect(testedLines([{ policy: "a.sim.ts", tally } as CampaignRow]).join("\n")).toContain(
    "POST /c; POST /d",
  );
});

test.each([
  ["keeps its plans if later routes make that table a log", "abcd", ["history"]],
  ["is listed again, to compare that table, if they do not", "ab", []],
])("an early stage ignores a table that its routes append to, and %s", async (_, writers, ignored) => {
  const routes = routesOf(TABLES);
  routes["GET /all"] = listing(...TABLES, "history", "events");
  for (const table of `${writers}mnop`.split(""))
    routes[`POST /${table}`] = async ({ read, write, insert }) => {
      await write({ [table]: { count: (await read(table)).length } });
      await insert(writers.includes(table) ? "history" : "events", { action: table });
    };
  const { stages, whole } = await surveyOf(routes);
  const [early, final] = [defined(stages[0]), whole].map((each) => defined(each.stages?.[0]).learnt);
  expect(defined(early).ignoredTables).toEqual(["history"]);
  // The log `events` does not concern the stage, so it is added only if the stage changes anyway.
  expect(defined(final).ignoredTables).toEqual(ignored.length > 0 ? ignored : ["events"]);
  expect(whole.ignoredTables).toEqual(["events", ...ignored]);
});

test("the results of a stage are credited to the right routes once all races are listed", async () => {
  const { stages, whole } = await surveyOf(routesOf(TABLES.slice(0, 3)));
  const tally = {
    ...emptyTally,
    seedCount: 2,
    ...pairCounts(defined(stages[0]), 1, { pairs: 1, orders: 4 }),
  };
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
