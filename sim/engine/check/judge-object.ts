import type { HistoryFinding } from "./history-finding.ts";
import type { Dialect } from "./formats/dialect.ts";
import { HistoryProblem } from "./formats/history-problem.ts";
import type { Data, RecordedOperation } from "./formats/recorded-history.ts";
import { decide, type SearchBudget } from "./model-search/decide.ts";
import type { Call } from "./models/call.ts";
import type { Model } from "./models/model.ts";
import { explainConflict, stalenessNotes, withEvidence } from "./register/explain-conflict.ts";
import { findRegisterConflict, type MissMode } from "./register/register-check.ts";
import {
  findPerhapsExpired,
  type PreparedOperation,
  toRegisterHistory,
} from "./register/register-history.ts";
import type { Automaton } from "./model-search/automaton.ts";
import type { SearchProblem } from "./model-search/search.ts";

export interface Judging {
  readonly model: Model;
  readonly dialect: Dialect;
  /** The initial value, or undefined for the model's default. */
  readonly initial: Data | undefined;
  readonly budget: SearchBudget;
  readonly misses?: MissMode | undefined;
  readonly clockSkewMs: number;
}

export interface Judgement {
  /**
   * The violation, or the reason why the check was inconclusive. Null if the object's history is
   * linearizable.
   */
  readonly finding: Omit<HistoryFinding, "key"> | null;
  readonly isByZones: boolean;
  readonly steps: number;
  /** The number of responses that carry no information, such as a read of nil in Knossos histories. */
  readonly silentCount: number;
  /** Whether any response could have revealed a violation. A history of only writes cannot. */
  readonly hasAnswers: boolean;
}

/**
 * Checks whether the operations on one object, given in call order, are linearizable.
 *
 * @throws HistoryProblem if the model does not support an operation or a value
 */
export function judgeObject(operations: readonly RecordedOperation[], judging: Judging): Judgement {
  const prepared = prepare(operations, judging);
  const isAnswered = ({ result }: RecordedOperation): boolean => result === "ok";
  const silentCount =
    operations.filter(isAnswered).length - prepared.filter(({ recorded }) => isAnswered(recorded)).length;
  const hasAnswers = prepared.some(({ call }) => isInformative(call, judging.model));
  const zones = checkZones(prepared, judging);
  const isByZones = zones !== undefined;
  const { steps, finding } = isByZones
    ? { steps: 0, finding: zones }
    : (findFlaw(prepared, judging) ?? search(prepared, judging));
  if (finding?.verdict !== "violation") return { isByZones, steps, silentCount, hasAnswers, finding };
  const notes = [...finding.notes, ...lookAlikeNotes(finding.operations, operations)];
  return { isByZones, steps, silentCount, hasAnswers, finding: { ...finding, notes } };
}

function isInformative(call: Call, model: Model): boolean {
  const { queries = [] } = model;
  if (queries.length === 0) return call.isAnswered && call.f !== "enqueue";
  return call.isAnswered && (queries.includes(call.f) || model.found?.(call) !== undefined);
}

/** Converts operations to model calls, and drops those that carry no information. */
export function prepare(
  operations: readonly RecordedOperation[],
  { model, dialect }: Pick<Judging, "model" | "dialect">,
): PreparedOperation[] {
  return operations.flatMap((recorded) => {
    const call = model.prepare(recorded, dialect);
    // An unparsable result is an error only if the model uses it. A write may return anything.
    if (call !== null && call.output !== null && recorded.unread !== undefined) {
      const { line, column, message } = recorded.unread;
      throw new HistoryProblem(line, message, column);
    }
    return call === null ? [] : [{ recorded, call }];
  });
}

type Searched = Pick<Judgement, "finding" | "steps">;

/**
 * Runs the zone algorithm. Returns null if the object is linearizable, and undefined if the algorithm does
 * not apply.
 */
function checkZones(
  prepared: readonly PreparedOperation[],
  judging: Judging,
): Judgement["finding"] | undefined {
  const { model, initial, misses = "strict", clockSkewMs } = judging;
  const register = model.isRegister
    ? toRegisterHistory(prepared, initial ?? null, misses !== "strict")
    : null;
  if (register === null) {
    const limited = prepared.find(({ recorded }) => recorded.ttlMs !== undefined)?.recorded;
    if (limited === undefined && misses === "strict") return undefined;
    throw new HistoryProblem(
      limited?.line ?? 1,
      "times to live and misses that may be evictions can only be judged in a register whose written values are " +
        "unique, without failed compare-and-sets",
    );
  }
  const allowanceUs = Math.round(2 * clockSkewMs * 1000);
  const conflict = findRegisterConflict(register.operations, misses, allowanceUs);
  if (conflict === null) return null;
  const excused = findPerhapsExpired(register, conflict.operations, allowanceUs);
  if (excused !== undefined) {
    const anyway = checkZones(prepared, { ...judging, misses: "uninformative" });
    if (anyway !== null) return anyway;
    throw new HistoryProblem(
      excused.line,
      `the ${excused.f} found nothing where a value may have expired: that cannot be judged in a register in which a ` +
        "compare-and-set expects nothing; --misses evictable judges the rest",
    );
  }
  const explanation = explainConflict(conflict, register.recordedOf);
  return {
    verdict: "violation",
    summary: explanation.summary,
    operations: withEvidence(explanation.operations, prepared),
    notes: [...explanation.notes, ...stalenessNotes(register.operations, register.recordedOf)],
  };
}

/** Looks for a violation that the model can see in the results alone, without a search. */
function findFlaw(prepared: readonly PreparedOperation[], { model, initial }: Judging): Searched | null {
  const calls = prepared.map(({ call, recorded: { callAt, returnAt } }) => ({ call, callAt, returnAt }));
  const flaw = model.findFlaw?.(calls, initial) ?? null;
  if (flaw === null) return null;
  const { recorded } = prepared[flaw.call] as PreparedOperation;
  const summary = `the ${recorded.f} of line ${recorded.line} ${flaw.what}`;
  return { steps: 0, finding: { verdict: "violation", summary, operations: [recorded], notes: [] } };
}

function search(prepared: readonly PreparedOperation[], { model, initial, budget }: Judging): Searched {
  const automaton = model.start(
    initial,
    prepared.map(({ call }) => call),
  );
  const decision = decide(searchProblemOf(prepared, automaton), budget);
  const { steps } = decision;
  if (decision.kind === "linearizable") return { steps, finding: null };
  const { recorded: last } = prepared[decision.operation] as PreparedOperation;
  const open = prepared
    .map(({ recorded }) => recorded)
    .filter(({ callAt, returnAt }) => callAt < last.returnAt && returnAt >= last.returnAt);
  if (decision.kind === "unknown") {
    const hasSteps = decision.lacks === "memory";
    const summary =
      `not decided within ${hasSteps ? "the memory of a search" : `${steps} steps`}: at the return of the ${last.f} ` +
      `of line ${last.line} ${decision.frontierSize} configurations were left, with ${open.length} operations open`;
    const notes = [
      hasSteps ? "More memory may decide it (--memory)." : "A larger budget may decide it (--steps).",
      "Histories with fewer concurrent operations are easier to check.",
    ];
    return { steps, finding: { verdict: "unknown", summary, operations: [last], notes } };
  }
  const states = decision.states.map((state) => automaton.describe(state));
  const summary = `not linearizable: no order of the operations explains the ${last.f} of line ${last.line}`;
  const notes = [
    `Until then the state may have been ${states.join(" or ")}${
      states.length < decision.stateCount ? ", and others" : ""
    }.`,
    "The operations shown were in progress when it returned, so any of them may have taken effect before it.",
  ];
  return { steps, finding: { verdict: "violation", summary, operations: open, notes } };
}

export function searchProblemOf(prepared: readonly PreparedOperation[], automaton: Automaton): SearchProblem {
  const operations = prepared.map(({ recorded: { callAt, returnAt }, call }) => ({
    call: automaton.callNumber(call),
    callAt,
    returnAt,
  }));
  return { automaton, operations };
}

/**
 * Warns if a number was written and the string with the same digits was read, or vice versa. Such a
 * conversion in a client causes a violation that is hard to see in the history.
 *
 * @param wrong the operations of the counterexample
 * @param all all operations on the same object
 */
function lookAlikeNotes(wrong: readonly RecordedOperation[], all: readonly RecordedOperation[]): string[] {
  const given = new Set(all.flatMap(({ input }) => parts(input)));
  for (const found of wrong.flatMap(({ output }) => parts(output))) {
    const other = typeof found === "number" ? String(found) : found === "" ? Number.NaN : Number(found);
    if (given.has(found) || !given.has(other) || String(other) !== String(found)) continue;
    const [number, text] = typeof found === "number" ? ["returned", "given"] : ["given", "returned"];
    return [
      `The number ${found} was ${number} and the text "${found}" ${text}, which are two values: perhaps a client turns ` +
        "one into the other.",
    ];
  }
  return [];
}

function parts(value: Data): (number | string)[] {
  const values = Array.isArray(value) ? value : [value];
  return values.filter((part) => typeof part === "number" || typeof part === "string");
}
