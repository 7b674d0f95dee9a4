import { join } from "node:path";
import { casesOf, type OrderCase, TooManyRows } from "../../campaign/orders/cases.ts";
import { createRow, type Found, type Row } from "../../campaign/orders/row.ts";
import { MACHINES, OPERATIONS_MAX } from "../../campaign/orders/scope.ts";
import { createTransitions } from "../../campaign/orders/transitions.ts";
import { planFileName } from "../../campaign/plan-files.ts";
import { writeFileWhole } from "../../files/write-file.ts";
import { planText } from "../../plan/plan-text.ts";
import type { Shard } from "../../registry/job.ts";
import { findPolicy, type Registry } from "../../registry/registry.ts";
import { commandLine } from "../../report/text/command-line.ts";
import { count, counted } from "../../report/text/units.ts";
import { visible } from "../../report/text/visible.ts";
import { type CliContext, printLines, toAction } from "../context.ts";
import { EXIT, type ExitCode } from "../exit-code.ts";
import { catchInterrupt } from "../interrupt.ts";
import { policyProblems } from "../known.ts";
import { createStatusLine } from "../status-line.ts";
import { UsageError } from "../usage-error.ts";
import { policyPath, registryFor, withSystem } from "../user-policies.ts";
import { writeProblem } from "../write-problem.ts";

export interface OrdersFlags {
  readonly system?: string;
  readonly variant?: string;
  readonly policy?: string;
  readonly operations: number;
  readonly atOnce?: number;
  readonly row?: readonly string[];
  readonly shard?: Shard;
  readonly exact: boolean;
  /** Milliseconds. */
  readonly timeBudget: number;
  readonly reports: string;
}

/** Most defects show early in a row, so each row gets up to this much time before one is searched to its end. */
const FIRST_LOOK_MS = 1000;

/** Runs a few operations in every order, and prints for which of them that was possible. */
async function runOrders({ process, takeOver }: CliContext, flags: OrdersFlags): Promise<ExitCode> {
  const { stdout, stderr } = process;
  const rows = await rowsOf(flags, process.cwd());
  const interrupt = catchInterrupt(process, takeOver);
  const status = createStatusLine(stderr);
  const endMs = performance.now() + flags.timeBudget;
  const open = new Set(rows);

  async function search(row: Row, untilMs: number): Promise<void> {
    status.show(`${rows.length - open.size} of ${rows.length} done: ${row.name}`);
    await row.goOn(() => interrupt.signal.aborted || performance.now() > untilMs);
    status.clear();
    if (row.isOver() && open.delete(row)) printLines(stdout, [lineOf(row)]);
  }

  printLines(stdout, [`${"operations".padEnd(NAME_WIDTH)}    orders  run   broken`]);
  try {
    for (const [index, row] of rows.entries()) {
      const nowMs = performance.now();
      await search(row, nowMs + Math.min(FIRST_LOOK_MS, (endMs - nowMs) / (rows.length - index)));
    }
    for (const row of open) await search(row, endMs);
  } finally {
    status.clear();
    interrupt.release();
  }
  printLines(stdout, [...open].map(lineOf));
  const found = new Map(rows.toReversed().flatMap(({ broken }) => [...broken]));
  for (const one of found.values()) printLines(stdout, await foundLines(one, flags.reports));
  printLines(stdout, ["", ...reasonsForParts(rows, flags), summary(rows, flags)]);
  const isBroken = [...found.values()].some(({ reason }) => reason === null);
  return interrupt.exitCode ?? (isBroken ? EXIT.violation : EXIT.ok);
}

async function rowsOf(flags: OrdersFlags, cwd: string): Promise<Row[]> {
  const { registry, policy } = await subjectOf(flags, cwd);
  const { operations, atOnce = OPERATIONS_MAX, row: wanted = [], exact: isExact } = flags;
  const casesWith = (operationCount: number): readonly OrderCase[] => {
    try {
      return casesOf(registry, policy, operationCount);
    } catch (error) {
      throw error instanceof TooManyRows
        ? new UsageError([`${error.message}; ask for fewer operations`])
        : error;
    }
  };
  const cases =
    wanted.length === 0
      ? Array.from({ length: operations }, (_, index) => casesWith(index + 1)).flat()
      : [...new Set(wanted.map(tidied))].map((name) => caseNamed(name, casesWith));
  const transitions = createTransitions(cases[0]?.plan.cluster.machines ?? []);
  const { index, count: shards } = flags.shard ?? { index: 1, count: 1 };
  if (shards > cases.length) {
    throw new UsageError([`--shard: ${shards} shards are too many for ${counted(cases.length, "row")}`]);
  }
  // Neighbours share most of their transitions.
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
  throw new UsageError([visible(`--row: no row is called "${name}"; ${advice}, such as "${example}"`)]);
}

async function subjectOf(
  flags: OrdersFlags,
  cwd: string,
): Promise<{ readonly registry: Registry; readonly policy: string }> {
  const { policy: named = "abd" } = await withSystem(flags, cwd);
  const problems = policyProblems("--policy", named, MACHINES);
  if (problems.length > 0) throw new UsageError(problems);
  const policy = policyPath(named, cwd);
  const registry = await registryFor([policy]);
  if (findPolicy(registry.systems, policy)?.system.host !== undefined) {
    throw new UsageError([
      visible(`${policy}: the order of messages can be chosen for systems, not for services`),
    ]);
  }
  return { registry, policy };
}

const NAME_WIDTH = 44;

const isWhole = ({ soFar }: Row): boolean => soFar().isComplete && soFar().unmade === 0;

function lineOf(row: Row): string {
  const { name, soFar, broken } = row;
  const extent = isWhole(row) ? "all" : "part";
  const names = [...broken.keys()].join(", ");
  return `${visible(name).padEnd(NAME_WIDTH)} ${count(soFar().orders).padStart(9)}  ${extent.padEnd(4)}  ${names}`.trimEnd();
}

async function foundLines({ violation, plan, reason }: Found, folder: string): Promise<string[]> {
  const file = join(folder, planFileName({ ...plan, scenario: `orders-${violation.invariant}` }));
  const title = `${violation.invariant}${reason === null ? " is BROKEN" : ` (expected: ${reason})`}`;
  try {
    await writeFileWhole(file, planText(plan));
  } catch (error) {
    return ["", title, violation.summary, writeProblem(folder, error)];
  }
  return ["", title, visible(violation.summary), `  ${commandLine(["npx", "cache-sim", "replay", file])}`];
}

/** Why more time would not complete some rows. */
function reasonsForParts(rows: readonly Row[], { exact }: OrdersFlags): string[] {
  const unmade = rows.filter(({ soFar }) => soFar().unmade > 0).length;
  const tooLarge = rows.filter(({ soFar, isOver }) => isOver() && !soFar().isComplete).length;
  const advice = exact ? "" : "; if it is the cache, --exact relies on less";
  const lines = [
    unmade > 0 &&
      `In ${counted(unmade, "row")}, a machine acted differently in what seemed the same state, or its messages did not end${advice}`,
    tooLarge > 0 &&
      `The search gave up ${counted(tooLarge, "row")} with too many states; a smaller --at-once has fewer`,
  ];
  return lines.filter((line) => line !== false);
}

function summary(rows: readonly Row[], { atOnce }: OrdersFlags): string {
  const complete = rows.filter(isWhole).length;
  const orders = rows.reduce((sum, { soFar }) => sum + soFar().orders, 0);
  const limit = atOnce === undefined ? "" : `, with at most ${counted(atOnce, "operation")} at once`;
  const done = `${counted(orders, "order")}${limit}`;
  if (complete === rows.length)
    return `All orders of ${complete === 1 ? "the row" : `all ${complete} rows`} have run: ${done}`;
  const advice = rows.every(({ isOver }) => isOver()) ? "" : "; a longer --time-budget gets further";
  return `All orders of ${complete} of ${counted(rows.length, "row")} have run, and a part of the others: ${done}${advice}`;
}

export default toAction(runOrders);
