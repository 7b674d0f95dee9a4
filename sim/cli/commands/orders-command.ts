import { mergeEvidence, missingEvidence } from "../../engine/contract/run-evidence.ts";
import { useReportFolder } from "../../engine/files/report-folders.ts";
import { casesOf, type OrderCase, ordersScenario, TooManyRows } from "../../experiments/orders/cases.ts";
import { createRow, type Found, type Row } from "../../experiments/orders/row.ts";
import { MACHINES, OPERATIONS_MAX } from "../../experiments/orders/scope.ts";
import { Transitions } from "../../experiments/orders/transitions.ts";
import { planFileName } from "../../campaign/search/plan-files.ts";
import { reportStore } from "../../campaign/search/plan-store.ts";
import { RunawayError } from "../../engine/kernel/kernel.ts";
import { NondeterminismError } from "../../engine/kernel/tripwire.ts";
import { findSubject, type Registry } from "../../engine/registry/registry.ts";
import { ownCommand } from "../../campaign/report/text/command-line.ts";
import { limitsOf, lineOf, ORDERS_HEAD, summaryOf } from "../../experiments/report/orders-report.ts";
import { counted } from "../../campaign/report/text/units.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import { type CliContext, printLines, toAction } from "../context.ts";
import { EXIT, type ExitCode } from "../exit-code.ts";
import { registry as builtIn, subjectProblems } from "../known.ts";
import type { OrdersFlags } from "../routes/orders.ts";
import { UsageError, asUsageError } from "../usage-error.ts";
import { subjectPath, registryFor, withSystem } from "../user-subjects.ts";
import { writeProblem } from "../write-problem.ts";
import { configurationRemarks } from "../../engine/plan/scenario/scenario-configuration.ts";
import type { Scenario } from "../../engine/plan/scenario/scenario.ts";
import { beginProgress } from "../interrupt.ts";

/**
 * Each set of operations is first searched for at most this long, before any set is searched exhaustively,
 * because most bugs appear early in a search.
 */
const FIRST_LOOK_MS = 1000;

/**
 * Runs small sets of operations in every possible interleaving, and prints which sets were searched
 * completely.
 */
async function runOrders(context: CliContext, flags: OrdersFlags): Promise<ExitCode> {
  const { stdout, stderr } = context.process;
  const scenario = scenarioOf(flags);
  printLines(stderr, configurationRemarks(scenario).map(visible));
  const rows = await rowsOf(flags, scenario, context.process.cwd());
  const work = beginProgress(context);
  const endMs = performance.now() + flags.timeBudget;
  const open = new Set(rows);
  let present = "";

  async function search(row: Row, untilMs: number): Promise<void> {
    present = row.name;
    work.show(`${rows.length - open.size} of ${rows.length} done: ${row.name}`);
    await row.goOn(() => work.signal.aborted || performance.now() > untilMs);
    work.clear();
    if (row.isOver() && open.delete(row)) printLines(stdout, [lineOf(row)]);
  }

  printLines(stdout, [ORDERS_HEAD]);
  try {
    for (const [index, row] of rows.entries()) {
      const nowMs = performance.now();
      await search(row, nowMs + Math.min(FIRST_LOOK_MS, (endMs - nowMs) / (rows.length - index)));
    }
    for (const row of open) await search(row, endMs);
  } catch (error) {
    if (!(error instanceof NondeterminismError || error instanceof RunawayError)) throw error;
    work.clear();
    printLines(stdout, ["", visible(`${present}: a run could not be finished: ${error.message}`)]);
    return EXIT.violation;
  } finally {
    work.release();
  }
  printLines(stdout, [...open].map(lineOf));
  const found = new Map(rows.toReversed().flatMap(({ broken }) => [...broken]));
  for (const one of found.values()) printLines(stdout, foundLines(one, flags.reports));
  const missing = missingEvidence(rows.map((row) => row.evidence()).reduce(mergeEvidence, undefined));
  for (const { summary } of missing) printLines(stdout, ["", visible(`untested: ${summary}`)]);
  const asked = { isExact: flags.exact, atOnce: flags.atOnce, isInterrupted: work.signal.aborted };
  printLines(stdout, ["", ...limitsOf(rows, asked), summaryOf(rows, asked)]);
  const isBroken = [...found.values()].some(({ reason }) => reason === null);
  return work.exitCode ?? (isBroken || missing.length > 0 ? EXIT.violation : EXIT.ok);
}

function scenarioOf({ config, system }: OrdersFlags): Scenario {
  if (config !== undefined && system !== undefined)
    throw new UsageError("--config applies only to the built-in cache: leave out --config or --system");
  return asUsageError(RangeError, () => ordersScenario(builtIn, config), "--config: ");
}

async function rowsOf(flags: OrdersFlags, scenario: Scenario, cwd: string): Promise<Row[]> {
  const { registry, policy } = await subjectOf(flags, scenario, cwd);
  const { operations, atOnce = OPERATIONS_MAX, row: wanted = [], exact: isExact } = flags;
  const casesWith = (operationCount: number): readonly OrderCase[] => {
    try {
      return casesOf(registry, policy, operationCount, scenario);
    } catch (error) {
      throw error instanceof TooManyRows
        ? new UsageError(`${error.message}; ask for fewer operations`)
        : error;
    }
  };
  const cases =
    wanted.length === 0
      ? Array.from({ length: operations }, (_, index) => casesWith(index + 1)).flat()
      : [...new Set(wanted.map(tidied))].map((name) => caseNamed(name, casesWith));
  const transitions = new Transitions(cases[0]?.plan.cluster.machines ?? []);
  const { index, count: shards } = flags.shard ?? { index: 1, count: 1 };
  if (shards > cases.length) {
    throw new UsageError(`--shard: ${shards} shards are too many for ${counted(cases.length, "row")}`);
  }
  // Give each shard a consecutive range of cases, because neighbouring cases share most of their state
  // transitions, which a shard computes only once.
  const own = cases.filter((_, at) => Math.floor((at * shards) / cases.length) === index - 1);
  return own.map((each) => createRow(each, { registry, transitions, atOnce, isExact }));
}

function tidied(name: string): string {
  return name
    .trim()
    .replaceAll(/\s*([,;])\s*/g, "$1 ")
    .replaceAll(/\s+/g, " ");
}

function caseNamed(name: string, casesWith: (operationCount: number) => readonly OrderCase[]): OrderCase {
  const operationCount = Math.min(name.split(",").length, OPERATIONS_MAX);
  const found = casesWith(operationCount).find((each) => each.name === name);
  if (found !== undefined) return found;
  const kinds = casesWith(1).flatMap((each) => (each.plan.faults.length === 0 ? each.name : []));
  const advice = `name 1 to ${OPERATIONS_MAX} of ${kinds.join(", ")}, and at most one crash`;
  const example = casesWith(2).at(-1)?.name;
  throw new UsageError(`--row: no row is called "${name}"; ${advice}, such as "${example}"`);
}

async function subjectOf(
  flags: OrdersFlags,
  { policies }: Scenario,
  cwd: string,
): Promise<{ readonly registry: Registry; readonly policy: string }> {
  const { policy: named = policies?.[0] ?? "abd" } = await withSystem(flags, cwd);
  const problems = subjectProblems("--policy", named, MACHINES);
  if (problems.length > 0) throw new UsageError(problems);
  const subject = subjectPath(named, cwd);
  const registry = await registryFor([subject]);
  if (findSubject(registry.systems, subject)?.system.host !== undefined) {
    throw new UsageError(`${subject}: the order of messages can be chosen for systems, not for services`);
  }
  return { registry, policy: subject };
}

function foundLines({ violation, plan, reason }: Found, folder: string): string[] {
  const name = planFileName({ ...plan, scenario: `orders-${violation.invariant}` });
  const title = `${violation.invariant}${reason === null ? " is BROKEN" : ` (expected: ${reason})`}`;
  try {
    const file = reportStore(useReportFolder(folder)).keep(name, plan);
    return ["", title, visible(violation.summary), `  ${ownCommand("replay", file)}`];
  } catch (error) {
    return ["", title, violation.summary, writeProblem(folder, error)];
  }
}

export default toAction(runOrders);
