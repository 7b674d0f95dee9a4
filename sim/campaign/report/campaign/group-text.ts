import { routeNames } from "../../search/failure-extent.ts";
import type { FindingGroup } from "../../search/finding-groups.ts";
import type { Finding } from "../../search/findings.ts";
import { subjectName, subjectTitle } from "../../../engine/contract/subject.ts";
import { count, counted } from "../text/units.ts";

/** How every report names what has one cause, as plain text. */

/** "partition-heal, abd: linearizable"; what shows in several scenarios is not named after one of them */
export function groupTitle({ finding, findings }: FindingGroup): string {
  const { scenarios, subjects } = placesOf(findings);
  return `${[...(scenarios.length === 1 ? scenarios : []), ...subjects.map(subjectName)].join(", ")}: ${whatOf(finding)}`;
}

/** "12 of 200 seeds, first 17", or "49 seeds of 3 scenarios; in crash-restart 20 of 20 seeds, first 1" */
export function groupSeeds({ finding, findings, seedCount }: FindingGroup): string {
  const alike = findings.filter(({ name }) => name === finding.name);
  const here = alike.filter(
    ({ scenario, policy }) => scenario === finding.scenario && policy === finding.policy,
  );
  const share = seedShare(finding, here);
  if (here.length === alike.length) return share;
  const { scenarios, subjects } = placesOf(alike);
  const [hasScenarios, hasSubjects] = [scenarios.length > 1, subjects.length > 1];
  const places = [
    ...(hasScenarios ? [counted(scenarios.length, "scenario")] : []),
    ...(hasSubjects
      ? [`${subjects.length} ${subjectTitle(subjects) === "policy" ? "policies" : "variants"}`]
      : []),
  ];
  const place = [
    ...(hasScenarios ? [`in ${finding.scenario}`] : []),
    ...(hasSubjects ? [`under ${subjectName(finding.policy)}`] : []),
  ];
  // A seed that fails under two subjects has failed twice.
  const unit = hasSubjects ? "run" : "seed";
  return `${counted(seedCount, unit)} of ${places.join(" and ")}; ${place.join(" ")} ${share}`;
}

/** Lists the scenarios and the routes of a finding, if it has several, and says how it compares with the base. */
export function groupNotes(group: FindingGroup): string[] {
  const { findings } = group;
  const places = Object.entries({ scenarios: placesOf(findings).scenarios, routes: routeNames(findings) })
    .filter(([, names]) => names.length > 1)
    .map(([title, names]) => `${title}: ${names.join(", ")}`);
  return [...places, ...groupComparisons(group).slice(0, COMPARISONS_SHOWN)];
}

const COMPARISONS_SHOWN = 5;

/** Why the finding is new or known in each scenario. Empty if there was no base. */
export function groupComparisons({ finding, findings }: FindingGroup): string[] {
  const compared = [finding, ...findings].filter(
    ({ name, comparison }) => name === finding.name && comparison !== undefined,
  );
  return [...new Set(compared.map(({ scenario, comparison }) => `${scenario}: ${comparison}`))];
}

/** "broken with it: regular 45, read-your-writes 3", each with its seeds; null when nothing else is */
export function groupOthers({ finding, findings }: FindingGroup): string | null {
  const seeds = new Map<string, number>();
  for (const { name, seedCount } of findings) {
    if (name !== finding.name) seeds.set(name, (seeds.get(name) ?? 0) + seedCount);
  }
  if (seeds.size === 0) return null;
  const others = [...seeds].sort(([, a], [, b]) => b - a).map(([name, number]) => `${name} ${count(number)}`);
  return `broken with it: ${others.join(", ")}`;
}

/** Of findings of one scenario and subject that are called the same; the one to look at has the seed to name. */
function seedShare({ seed, seedsRun, kind }: Finding, alike: readonly Finding[]): string {
  const seedCount = alike.reduce((sum, each) => sum + each.seedCount, 0);
  const isFirst = alike.every((each) => seed <= each.seed);
  const which = kind === "bound" ? "worst" : isFirst ? "first" : "such as";
  return `${count(seedCount)} of ${count(seedsRun)} seeds, ${which} ${seed}`;
}

function placesOf(findings: readonly Finding[]) {
  return {
    scenarios: [...new Set(findings.map(({ scenario }) => scenario))],
    subjects: [...new Set(findings.map(({ policy }) => policy))],
  };
}

function whatOf({ kind, name }: Finding): string {
  return {
    violation: name,
    bound: name,
    error: `error ${name}`,
    nondeterminism: "not deterministic",
    untested:
      name === "always-waived" || name === "no-report"
        ? "a guarantee was not tested"
        : name === "no-fault"
          ? "no fault was tested"
          : "nothing was tested",
  }[kind];
}
