/** Which edits of a handler let the earlier survey stand. */
import { expect, test } from "vitest";
import {
  logSurvey,
  showsTheSame,
  type SurveyLog,
} from "../../../../sim/services/machine-file/changes/survey-log.ts";
import { findPairs } from "../../../../sim/services/trials/catalog.ts";
import { TrialRunner } from "../../../../sim/services/trials/trial-runner.ts";
import { type Handling, type Routes, scriptedSite, SETUP, sourceOf } from "../../trials/scripted-site.ts";

type Extra = (handling: Handling, count: number) => unknown;

const routesWith = (extra: Extra = () => undefined): Routes => ({
  [SETUP]: ({ write }) => write({ shops: { name: "x" } }),
  "GET /notes": async ({ read, memory }) => ({
    notes: await read("notes"),
    last: memory.get("last") ?? null,
  }),
  async "POST /notes"(handling) {
    const { length } = await handling.read("notes");
    const answer = await extra(handling, length);
    if (typeof answer === "number") return answer;
    await handling.write({ notes: handling.body });
    return { answer: String(answer) };
  },
  "POST /tags": ({ write, body }) => write({ tags: body }),
});

const log: SurveyLog = { setup: [], trials: [] };
await findPairs(scriptedSite(routesWith()), {
  sources: [sourceOf(routesWith())],
  readyMs: 0,
  labelOf: String,
  settings: {},
  listsRaces: true,
  watch: (runner) => logSurvey(runner, log),
});

async function after(extra: Extra | undefined, f = "POST /notes") {
  const site = scriptedSite(routesWith(extra));
  const isSame = await showsTheSame(await TrialRunner.open(site, 0), log, new Set([f]));
  return { isSame, sent: new Set(site.calls.all.map(({ request }) => request.kind)) };
}

test.each<[string, Extra, boolean]>([
  ["another answer", () => "text", true],
  ["one more call", ({ read }) => read("tags"), false],
  ["a refusal", () => 403, false],
  ["a limit that takes no call", (_, count) => count >= 3 && 409, false],
  ["late work", ({ after: later, read }) => later(3000, () => read("tags")), false],
  ["state in memory", ({ memory }) => void memory.set("last", "note"), false],
])(
  "cached probing results for a route are reused after an edit only if just its response body changed: %s",
  async (_, extra, isSame) => {
    expect((await after(extra)).isSame).toBe(isSame);
  },
);

test("after an edit, only the edited route is probed again, and a route that was never probed counts as changed", async () => {
  const { isSame, sent } = await after(undefined, "POST /tags");
  expect([isSame, sent.has(SETUP), sent.has("POST /tags"), sent.has("POST /notes")]).toEqual([
    true,
    true,
    true,
    false,
  ]);
  expect((await after(undefined, "POST /other")).isSame).toBe(false);
});
