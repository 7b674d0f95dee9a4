import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { isDeepStrictEqual } from "node:util";
import { expect, test } from "vitest";
import { registry, knownNames } from "../../../sim/cli/known.ts";
import { createRecordingReader } from "../../../sim/engine/files/recordings.ts";
import { explore, type StudyReport } from "../../../sim/experiments/study/explore.ts";
import type { StudyRow } from "../../../sim/experiments/study/study-row.ts";
import { loadStudy } from "../../../sim/experiments/study/load-study.ts";
import type { Candidate } from "../../../sim/experiments/study/study.ts";
import { type CellTask, runCell } from "../../../sim/experiments/study/cell.ts";
import { defined } from "../../support/defined.ts";

const root = fileURLToPath(new URL("../../../", import.meta.url));
const names = readdirSync(`${root}studies`)
  .filter((file) => file.endsWith(".yaml"))
  .map((file) => file.replace(/\.yaml$/, ""));

/** What a row says without the others: the interval of what no run showed, or every run, depends on theirs. */
function ownFigures({ estimates, broken, curves }: StudyRow): unknown {
  const own = estimates.map(({ value, ...interval }) =>
    value === 0 || value === 1 ? { value } : { value, ...interval },
  );
  return { estimates: own, broken, curves };
}

/** A row of each, with all of its seeds: another one for each study. */
test.each(names.map((name, index) => ({ name, index })))(
  "the figures of $name still come out: otherwise `npm run studies`, and look why",
  async ({ name, index }) => {
    const loaded = loadStudy(readFileSync(`${root}studies/${name}.yaml`, "utf8"), "study", knownNames);
    if (!loaded.ok) throw new Error("not a study");
    const { value: study } = loaded;
    const committed = JSON.parse(readFileSync(`${root}reports/examples/${name}.json`, "utf8")) as StudyReport;
    const candidate = study.candidates[index % study.candidates.length] as Candidate;
    const { name: policy } = candidate;
    const last = defined(study.conditions.at(-1));
    const scenarios = new Map(last.scenarios);
    for (const [setting, scenario] of scenarios)
      scenarios.set(setting, await createRecordingReader().complete(scenario, `${root}studies/${name}.yaml`));
    const part = {
      ...study,
      baseline: policy,
      conditions: [{ ...last, scenarios }],
    };
    const pool = {
      slotCount: 1,
      perform: (task: CellTask) => runCell(task, registry),
      close: async () => undefined,
    };
    async function measure(candidates: readonly Candidate[]): Promise<StudyRow> {
      const { rows } = await explore({ ...part, candidates }, { pool });
      return JSON.parse(JSON.stringify(rows.find((each) => each.policy === policy))) as StudyRow;
    }
    const alone = await measure([candidate]);
    const expected = ownFigures(
      defined(committed.rows.find((each) => each.policy === policy && each.condition === alone.condition)),
    );
    // The interval of a rare event depends on the worst run of any policy, so such a row needs the other policies too.
    const again = isDeepStrictEqual(ownFigures(alone), expected) ? alone : await measure(study.candidates);
    expect(ownFigures(again)).toEqual(expected);
  },
);
