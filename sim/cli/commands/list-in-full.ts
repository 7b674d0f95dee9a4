import {
  firstSentence,
  type ListedScenario,
  type Overview,
  renderListing,
  renderOverview,
} from "../../campaign/report/listing.ts";
import { readScenarioFile } from "../../engine/files/scenario-file.ts";
import { type Scenario, SCENARIO_SETS } from "../../engine/plan/scenario/scenario.ts";
import { presentSubjects } from "../../engine/contract/subject-text.ts";
import { TRIAL_SCENARIOS } from "../../engine/contract/trials.ts";
import { faultKinds } from "../../engine/world/faults/index.ts";
import { type CliContext, pageFor, printLines, toAction } from "../context.ts";
import { EXIT, type ExitCode } from "../exit-code.ts";
import { knownNames } from "../known.ts";
import { requireInvariantFiles } from "../require-invariant.ts";
import type { ListFlags } from "../routes/list.ts";
import { namedFiles } from "../scenario-files.ts";
import { SET_FACTS, TIMED_FLAGS } from "../scenario-sets.ts";
import { problemLines } from "../usage-error.ts";
import { registryFor, subjectPath } from "../user-subjects.ts";

/** Lists scenarios, policies, faults and invariants. Reports unreadable scenarios and lists the others. */
async function list({ process }: CliContext, flags: ListFlags): Promise<ExitCode> {
  const registry = await registryFor(
    (flags.policy ?? []).map((policy) => subjectPath(policy, process.cwd())),
    { invariants: requireInvariantFiles(flags.invariant ?? [], process.cwd()) },
  );
  const problems: string[] = [];
  const read = namedFiles(process.cwd()).flatMap((file): Scenario[] => {
    const loaded = readScenarioFile(file, knownNames);
    problems.push(...problemLines(loaded));
    return loaded.ok ? [loaded.value] : [];
  });
  const scenarios = read
    .toSorted((one, other) => rankOf(one) - rankOf(other))
    .map(({ name, story, tags }): ListedScenario => {
      const set = Object.values(SCENARIO_SETS).find((each) => tags.includes(each));
      return { name, summary: firstSentence(story) + (set === undefined ? "" : ` [${set}]`) };
    });
  const listing = {
    scenarios,
    policies: presentSubjects(registry.systems.flatMap((system) => system.policies)),
    faults: faultKinds,
    invariants: registry.invariants,
    hooks: registry.systems.flatMap((system) => system.hooks ?? []),
    messages: registry.systems.flatMap((system) => system.messages ?? []),
    states: registry.systems.flatMap((system) => system.states ?? []),
  };
  const page = pageFor(process.stdout, process.env);
  const isFull = flags.full || (flags.policy ?? []).length + (flags.invariant ?? []).length > 0;
  const policies = listing.policies.map(({ name }) => name);
  printLines(
    process.stdout,
    isFull ? renderListing(listing, page) : renderOverview(overviewOf(read, policies), page),
  );
  printLines(process.stderr, problems);
  return problems.length > 0 ? EXIT.usage : EXIT.ok;
}

function overviewOf(scenarios: readonly Scenario[], policies: readonly string[]): Overview {
  const shipped = scenarios.filter(({ isShipped }) => isShipped === true);
  return {
    sets: Object.entries(SET_FACTS).map(([name, facts]) => {
      return { name, ...facts, scenarioCount: shipped.filter(({ tags }) => tags.includes(name)).length };
    }),
    timedFlags: TIMED_FLAGS,
    trials: Object.entries(TRIAL_SCENARIOS).map(([name, { story }]) => ({ name, summary: story })),
    own: scenarios
      .filter(({ isShipped }) => isShipped !== true)
      .map(({ name, story }) => ({ name, summary: firstSentence(story) })),
    policies,
  };
}

/** The order of the list: core, the user's own, general and dense, those of the cache. */
function rankOf({ tags, isShipped }: Scenario): number {
  if (tags.includes(SCENARIO_SETS.core)) return 0;
  if (isShipped !== true) return 1;
  return [SCENARIO_SETS.general, SCENARIO_SETS.dense, SCENARIO_SETS.replicas].some((set) =>
    tags.includes(set),
  )
    ? 2
    : 3;
}

export default toAction(list);
