import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { registry, knownNames } from "../../../sim/cli/known.ts";
import { createRecordingReader } from "../../../sim/engine/files/recordings.ts";
import { explore, type StudyReport } from "../../../sim/experiments/study/explore.ts";
import { seedCountOf, type StudyRow } from "../../../sim/experiments/study/study-row.ts";
import { loadStudy } from "../../../sim/experiments/study/load-study.ts";
import type { StudyCandidate } from "../../../sim/experiments/study/study.ts";
import { type CellTask, runCell } from "../../../sim/experiments/study/cell.ts";
import { defined } from "../../support/defined.ts";

const root = fileURLToPath(new URL("../../../", import.meta.url));
const names = readdirSync(`${root}studies`)
  .filter((file) => file.endsWith(".yaml"))
  .map((file) => file.replace(/\.yaml$/, ""));

/** The parts of a row that do not depend on the baseline. */
function ownFigures({ estimates, broken, curves }: StudyRow): unknown {
  return { estimates, broken, curves };
}

/** A row of each, with all of its seeds: another one for each study. */
test.each(names.map((name, index) => ({ name, index })))(
  "the committed figures of $name are reproducible (if not, run `npm run studies` and check why)",
  async ({ name, index }) => {
    const loaded = loadStudy(readFileSync(`${root}studies/${name}.yaml`, "utf8"), "study", knownNames);
    if (!loaded.ok) throw new Error("not a study");
    const { value: study } = loaded;
    const committed = JSON.parse(readFileSync(`${root}reports/examples/${name}.json`, "utf8")) as StudyReport;
    const tried = study.candidates.filter((each) => committed.policies.includes(each.name));
    const candidate = tried[index % tried.length] as StudyCandidate;
    const { name: policy } = candidate;
    const last = defined(study.conditions.at(-1));
    const scenarios = new Map(last.scenarios);
    for (const [setting, scenario] of scenarios)
      scenarios.set(setting, await createRecordingReader().complete(scenario, `${root}studies/${name}.yaml`));
    const part = {
      ...study,
      baseline: policy,
      candidates: [candidate],
      seeds: seedCountOf(committed, policy),
      seedsMax: undefined,
      confirmSeeds: 0,
      safeLoad: undefined,
      conditions: [{ ...last, scenarios }],
    };
    const pool = {
      slotCount: 1,
      perform: (task: CellTask) => runCell(task, registry),
      close: async () => undefined,
    };
    const { rows } = await explore(part, { pool });
    const alone = JSON.parse(JSON.stringify(rows[0])) as StudyRow;
    const expected = ownFigures(
      defined(committed.rows.find((each) => each.policy === policy && each.condition === alone.condition)),
    );
    expect(ownFigures(alone)).toEqual(expected);
  },
);
