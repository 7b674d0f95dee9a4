/**
 * Implements `list`. It is often a user's first command, so it loads the simulator only if the user has
 * scenarios to validate.
 */
import { POLICY_NAMES } from "../../../cache/policy-names.ts";
import { firstSentence, renderOverview } from "../../../campaign/report/listing.ts";
import { TRIAL_SCENARIOS } from "../../../campaign/trials/trials.ts";
import { isShippedScenario, tagsOfShippedScenario } from "../../../engine/files/shipped-files.ts";
import { type CliContext, pageFor, printLines, toAction } from "../../context.ts";
import { EXIT, type ExitCode } from "../../exit-code.ts";
import type { ListFlags } from "../../routes/list.ts";
import { namedFiles } from "../../scenario-files.ts";
import { SET_DESCRIPTIONS, TIMED_FLAGS } from "../../scenario-sets.ts";

async function list(context: CliContext, flags: ListFlags): Promise<ExitCode> {
  const isFull = flags.full || (flags.policy ?? []).length + (flags.invariant ?? []).length > 0;
  const problems = isFull
    ? await (await import("./list-in-full.ts")).listInFull(context, flags)
    : await listOverview(context);
  printLines(context.process.stderr, problems);
  return problems.length > 0 ? EXIT.usage : EXIT.ok;
}

/** Prints the short overview, and returns the error messages of unreadable scenarios. */
async function listOverview({ process }: CliContext): Promise<string[]> {
  const files = namedFiles(process.cwd());
  const shipped = files.filter(isShippedScenario);
  const own = files.filter((file) => !shipped.includes(file));
  const { scenarios, problems } =
    own.length > 0 ? (await import("./list-in-full.ts")).readScenarios(own) : { scenarios: [], problems: [] };
  const tags = shipped.flatMap(tagsOfShippedScenario);
  const overview = {
    sets: Object.entries(SET_DESCRIPTIONS).map(([name, facts]) => {
      return { name, ...facts, scenarioCount: tags.filter((tag) => tag === name).length };
    }),
    timedFlags: TIMED_FLAGS,
    trials: Object.entries(TRIAL_SCENARIOS).map(([name, { story }]) => ({ name, summary: story })),
    own: scenarios.map(({ name, story }) => ({ name, summary: firstSentence(story) })),
    policies: POLICY_NAMES,
  };
  printLines(process.stdout, renderOverview(overview, pageFor(process.stdout, process.env)));
  return problems;
}

export default toAction(list);
