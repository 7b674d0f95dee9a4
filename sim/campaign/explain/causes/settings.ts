/** Restores the default of each drawn setting, and finds the code that runs only because of it. */
import type { Plan } from "../../../engine/contract/plan.ts";
import type { SourcePlace } from "../../../engine/contract/source-trace.ts";
import { without } from "../../../engine/kernel/collections.ts";
import { SETTINGS } from "../../../engine/shrink/simplify-world.ts";
import type { SettingFact } from "./fact.ts";
import { type FailingRun, momentOf } from "./failing-run.ts";
import type { ProbedRun, ProbedRuns } from "./probed-runs.ts";
import { type Retries, violates } from "./reference-runs.ts";

const SETTINGS_MAX = 12;

export async function settingFacts(
  runs: ProbedRuns,
  failing: FailingRun,
  { failingVariations }: Retries,
): Promise<SettingFact[]> {
  const { plan, source, violation, failedAtUs } = failing;
  const settings = SETTINGS.flatMap((group) =>
    Object.entries(plan[group] ?? {}).map(([name, value]) => ({ group, name, value })),
  );
  const facts: SettingFact[] = [];
  for (const { group, name, value } of settings.slice(0, SETTINGS_MAX)) {
    async function restored(unchanged: ProbedRun): Promise<ProbedRun | null> {
      const changed: Plan = { ...unchanged.plan, [group]: without(plan[group] ?? {}, name) };
      const run = await runs.run(changed, { isWhole: true }, unchanged);
      return run.outcome === null || violates(run, violation.invariant) ? null : run;
    }
    const run = await restored(failing.run);
    // A setting that only moves the timing does not help with other timing.
    const others: (ProbedRun | null)[] = [];
    for (const variation of run === null ? [] : await failingVariations())
      others.push(await restored(variation));
    if (run === null || others.includes(null)) continue;
    const reached = runs.code.files.map(
      ({ outline }, file) =>
        new Set(
          outline.points.filter((_, point) => (run.counts[file]?.[point] ?? 0) > 0).map(([, line]) => line),
        ),
    );
    const isNew = ([file, line]: SourcePlace): boolean => reached[file]?.has(line) === false;
    // Later differences may only be consequences of the first.
    const first = source.handlers.find(({ lines, timeUs }) => timeUs <= failedAtUs && lines.some(isNew));
    if (first === undefined) continue;
    const places = first.lines.filter(isNew);
    const lines = failing.code.linesOf(places).slice(0, 1);
    facts.push({ kind: "setting", ...momentOf(first), name, value, lines });
  }
  return facts;
}
