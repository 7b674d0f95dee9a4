/** What a survey leaves out when time is short. */
import { randomUUID } from "node:crypto";
import { expect, test } from "vitest";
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
async function racesOf(limits: { writesMax?: number; writeMs?: number }) {
  let sentCount = 0;
  const routes: Routes = { "GET /all": listing(...TABLES) };
  for (const table of TABLES)
    routes[`POST /${table}`] = async ({ read, write }) => {
      sentCount++;
      await write({ [table]: { count: (await read(table)).length } });
    };
  const { writesMax, writeMs = 1000 } = limits;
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
  const catalogs = await surveyor(scriptedSite(routes), options);
  return { ...defined(catalogs.find(({ scenario }) => scenario === "races")), sentCount };
}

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
