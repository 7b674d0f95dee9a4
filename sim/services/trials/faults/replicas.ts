/**
 * Tests the simultaneous startup of a service's replicas: first on an empty database, then on a populated
 * one.
 */
import type { ProgramEnding } from "../../../engine/contract/invariant.ts";
import { ALL_OR_NONE, NO_DUPLICATE_EFFECTS } from "../../../campaign/trials/trials.ts";
import { isPlainInsert, matchedNothing, transactionOutcome } from "../../calls/actions.ts";
import { finishCalls, type LiveCall } from "../../calls/live-call.ts";
import { settingText, type TrialFinding, trialFinding, type TriedPair } from "../results.ts";
import type { TrialContext } from "../trial-context.ts";
import type { Site } from "../site.ts";
import { inOrder, stepLines, STEPS_MAX } from "../steps.ts";
import { startRepairOf } from "./advice.ts";
import { inTrial } from "./open-trial.ts";
import type { TrialPair } from "../plan-format.ts";

export const START = "start";

/** The machines of each program that has several replicas. */
export function replicasIn(site: Site): string[][] {
  const programs = [...site.services].filter(([machine]) => site.roleOf(machine) === "program");
  return [...new Set(programs.map(([, service]) => service))]
    .map((service) => programs.filter(([, each]) => each === service).map(([machine]) => machine))
    .filter(({ length }) => length > 1);
}

/**
 * Slows down each `CREATE ... IF NOT EXISTS`, which otherwise takes no virtual time, so that two of them can
 * overlap.
 * @param hasSources whether to record the source lines of calls, which is slow
 * @returns a function that stops watching
 */
export function watchFirstStart({ calls }: Site, hasSources: boolean): () => void {
  calls.traceSources(hasSources);
  const stop = calls.listen(({ request, transaction }, isAnswer, message) => {
    if (
      !isAnswer &&
      transaction === null &&
      /^create (?!.*concurrently).*?\bif not exists\b/i.test(request.kind)
    )
      message?.prolong?.();
  });
  return () => {
    stop();
    calls.traceSources(false);
  };
}

export const START_RULES = ["replica-dies", "seeded-twice"] as const;

interface Failure {
  readonly rule: (typeof START_RULES)[number];
  readonly invariant: string;
  readonly summary: string;
  readonly calls: readonly LiveCall[];
}

export async function tryStart(context: TrialContext, { requests }: TrialPair): Promise<TriedPair> {
  const { runner } = context;
  const { site } = runner;
  let orderCount = 1;
  let failure = deathIn(site, 0, runner.upUs, "for the first time") ?? (await seedsIn(context));
  if (failure === null) {
    const fromUs = site.nowUs();
    runner.requireRestart();
    await runner.enter([]);
    failure = deathIn(site, fromUs, runner.upUs, "again");
    orderCount++;
  }
  await runner.enter([]);
  await inTrial(runner, (trial) => trial.perform(context.requestOf(requests[0]), 0));
  const failed = Number(failure !== null);
  const faults = [
    { request: "(replicas)", fault: START, held: orderCount - failed, warned: 0, failed },
  ] as const;
  const suspect = failure && { warning: undefined, describe: () => findingOf(failure, context) };
  return { orderCount, faults, cause: START, suspect };
}

/**
 * Finds a replica that exited more often than another, which indicates a conflict. A database outage would
 * hit all equally.
 */
function deathIn(site: Site, fromUs: number, toUs: number, when: string): Failure | null {
  const endingsOf = (machine: string): ProgramEnding[] =>
    site.endings().filter((each) => each.machine === machine && each.atUs >= fromUs && each.atUs <= toUs);
  for (const replicas of replicasIn(site)) {
    const usual = Math.min(...replicas.map((machine) => endingsOf(machine).length));
    for (const { machine, how, lastWords, atUs } of replicas.flatMap((each) =>
      endingsOf(each).slice(usual),
    )) {
      const calls = site.calls.all.filter(
        ({ from, sentAt: { timeUs } }) => replicas.includes(from) && timeUs >= fromUs && timeUs <= atUs,
      );
      if (!calls.findLast(({ from }) => from === machine)?.answer) continue;
      const summary = `${replicas.length} replicas of ${site.services.get(machine)} start together ${when}, and ${machine} ends ${how}: ${lastWords}`;
      return { rule: "replica-dies", invariant: ALL_OR_NONE, summary, calls };
    }
  }
  return null;
}

/**
 * Detects duplicate seeding: two replicas made the same insert, which a replica that starts later does not
 * make.
 */
async function seedsIn({ runner }: TrialContext): Promise<Failure | null> {
  const { site } = runner;
  const isInsert = ({ request, answer }: LiveCall): boolean =>
    isPlainInsert(request) && answer?.isError === false && !matchedNothing(answer);
  for (const replicas of replicasIn(site)) {
    const calls = site.calls.all.filter(
      ({ from, sentAt }) => replicas.includes(from) && sentAt.timeUs <= runner.upUs,
    );
    const isKept = ({ transaction }: LiveCall): boolean =>
      transaction === null ||
      calls.some(
        (end) =>
          end.transaction === transaction &&
          ["committed", "unknown"].includes(transactionOutcome(end.request, end.answer)),
      );
    const inserts = calls.filter((call) => isInsert(call) && isKept(call));
    const shared = inserts.filter((call) =>
      inserts.some((other) => other.from !== call.from && other.request.summary === call.request.summary),
    );
    if (shared.length === 0) continue;
    const [fromUs, machine] = [site.nowUs(), replicas[0] as string];
    site.driver.inject("crash", START, { machine, message: undefined, untilUs: fromUs + 1000 });
    await site.driver.wait(runner.upUs / 1000 + 1000);
    runner.requireRestart();
    const later = runner.requester.callsSince(fromUs).filter(isInsert);
    const once = shared.find(({ request }) => !later.some((each) => each.request.kind === request.kind));
    if (once === undefined) continue;
    const summary = `${replicas.length} replicas of ${site.services.get(machine)} start together for the first time, and each inserts the first rows of ${once.request.access?.writes.join()}. One that starts later does not.`;
    const last = shared.findLast(({ request }) => request.summary === once.request.summary) as LiveCall;
    return {
      rule: "seeded-twice",
      invariant: NO_DUPLICATE_EFFECTS,
      summary,
      calls: calls.slice(0, calls.indexOf(last) + 1),
    };
  }
  return null;
}

function findingOf({ rule, invariant, summary, calls }: Failure, { secrets }: TrialContext): TrialFinding {
  const made = finishCalls(calls, secrets).filter(
    ({ isHousekeeping, protocol }) => !isHousekeeping && protocol !== "tcp",
  );
  const shown = inOrder(made).slice(-STEPS_MAX);
  const { source } = shown.findLast(({ answer }) => answer?.isError === true) ?? shown.at(-1) ?? {};
  return trialFinding({
    invariant,
    rule,
    summary,
    cause: START,
    source,
    steps: stepLines(shown, ({ from }) => from),
    notes: [],
    repairs: startRepairOf(made.map(({ protocol }) => protocol)),
    accept: settingText("partialFailures", START),
    operations: [],
  });
}
