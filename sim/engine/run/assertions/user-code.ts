/**
 * Receives the assertions, facts and console output of the user's code that runs in the simulator's own
 * thread: policies, systems and scripts. Programs report through their machines instead.
 */
import { formatWithOptions } from "node:util";
import type { RunRecord, Violation } from "../../contract/invariant.ts";
import type { Assertion, Fact, LogLine } from "../../contract/program-reports.ts";
import { isSubjectFile, systemFileOf } from "../../contract/subject-file.ts";
import { subjectBaseName } from "../../contract/subject-text.ts";
import { isAlarmSet, unguarded } from "../../kernel/guard.ts";
import { environmentSecrets, type Secrets } from "../../text/secrets.ts";
import { machinesByLane } from "../../world/machines/lanes.ts";
import type { JournalNote } from "../../world/machines/machine-env.ts";
import { judge } from "../judge.ts";
import type { Simulation } from "../simulation.ts";
import { assertionsHold } from "./assertions-hold.ts";
import { Reporter, useSink } from "./reporter.ts";

/** The assertions of each loaded policy or system file and its imports, with their status after loading. */
export const assertionsByFile = new Map<string, readonly Assertion[]>();

const STREAMS = { log: "stdout", info: "stdout", debug: "stdout", warn: "stderr", error: "stderr" } as const;

const formatted = (values: unknown[]): string =>
  unguarded(() => formatWithOptions({ breakLength: Infinity }, ...values));

/** @returns a function that stops listening */
export function listenToUserCode(
  simulation: Simulation,
  { isScript }: { readonly isScript: boolean },
): () => void {
  const { plan, host, kernel, world, observed } = simulation;
  const subject = subjectBaseName(plan.policy);
  let machineAt: ((lane: number) => string | null) | undefined;
  let secrets: Secrets | undefined;
  const hide = <T>(data: T): T => unguarded(() => (secrets ??= environmentSecrets()).hideIn(data));
  const runningMachine = (): string | null =>
    host === undefined && isAlarmSet()
      ? (machineAt ??= machinesByLane(plan.cluster.machines))(kernel.lane)
      : null;
  // A crash cannot stop promise callbacks that are already due, but in production they would never run.
  const isCrashed = (): boolean => {
    const machine = runningMachine();
    return machine !== null && !world.machine(machine).isUp;
  };

  function record(given: JournalNote): void {
    const machine = runningMachine();
    const isFailure = (given.data as Partial<Assertion>).status === "failed";
    const note = isFailure ? { ...given, data: hide(given.data) } : given;
    const origin = {
      machine: machine ?? (isScript ? "The script" : "The test"),
      incarnation: machine === null ? 1 : world.machine(machine).incarnation,
      atUs: kernel.nowUs,
    };
    if (observed.reports.note(origin, note) && kernel.isTracing && host === undefined)
      kernel.remark(machine, hide(remarkText(note)));
  }

  const reporter = new Reporter(record);
  for (const { kind, message, status } of assertionsByFile.get(systemFileOf(subject)) ?? [])
    reporter.report(kind, message, status);
  const restoreSink = useSink({
    assert: (...call) => void (isCrashed() || reporter.assert(...call)),
    fact: (...call) => void (isCrashed() || reporter.fact(...call)),
  });
  if (host !== undefined) return restoreSink;

  const restoreConsole = divertConsole((type, values) => {
    if (runningMachine() === null) return false;
    const text = formatted(values);
    if (!isCrashed()) record({ type, operation: null, edge: null, data: { text } });
    // A script's callbacks run on nodes too, and its author expects their output in the terminal.
    return !isScript || isSubjectFile(subject);
  });
  const target = globalThis.console;
  const originalAssert = Reflect.get(target, "assert");
  // V8 allocates a function literal that is assigned to a property in the old generation, where it would keep
  // the whole run alive. So this function is declared first.
  function assert(condition?: unknown, ...values: unknown[]): void {
    if (runningMachine() === null) Reflect.apply(originalAssert, target, [condition, ...values]);
    else if (!condition && !isCrashed())
      reporter.assert("always", false, "console.assert", formatted(values) || undefined, assert);
  }
  target.assert = assert;
  return () => {
    target.assert = originalAssert;
    restoreSink();
    restoreConsole();
  };
}

/**
 * @param take returns false if the output should still reach the real console
 * @returns a function that restores the console
 */
function divertConsole(take: (stream: LogLine["stream"], values: unknown[]) => boolean): () => void {
  const target = globalThis.console;
  const methods = (Object.keys(STREAMS) as (keyof typeof STREAMS)[]).map((name) => {
    const original = target[name];
    // A proxy keeps the properties of a test's spy.
    target[name] = new Proxy(original, {
      apply: (_, self, values) => void (take(STREAMS[name], values) || original.apply(self, values)),
    });
    return [name, original] as const;
  });
  return () => {
    for (const [name, original] of methods) target[name] = original;
  };
}

function remarkText(note: JournalNote): string {
  return reportText(note.type, note.data) ?? `prints: ${(note.data as LogLine).text}`;
}

/** Describes a fact or an assertion's result. Returns null for any other type of note. */
export function reportText(type: string, data: unknown): string | null {
  if (type === "fact") return `reports ${(data as Fact).name} ${JSON.stringify((data as Fact).value)}`;
  if (type !== "assertion") return null;
  const { status, message, details } = data as Assertion;
  return `${status === "failed" ? "fails the assertion" : "reaches"} "${message}"${details === undefined ? "" : ` with ${details}`}`;
}

/**
 * The failed assertions that the plan's invariants have not reported, because `assertions-hold` is not among
 * them, or because an invariant made the assertion. Trials judge their own runs.
 */
export function unreportedAssertions(
  { plan, observed, guarantees }: Simulation,
  record: RunRecord,
  reported: readonly Violation[],
): readonly Violation[] {
  const assertions = observed.reports.result().assertions.filter(({ status }) => status === "failed");
  if (assertions.length === 0 || plan.trials !== undefined) return [];
  if (reported.some(({ invariant }) => invariant === assertionsHold.name)) return [];
  return judge({ ...record, assertions }, [assertionsHold], guarantees);
}
