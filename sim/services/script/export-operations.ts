/**
 * Turns `sim.program` calls into operations in the run's history, and reports what those calls left untested.
 */
import { inspect, isDeepStrictEqual } from "node:util";
import { type Gap, untested } from "../../campaign/script/script-gaps.ts";
import type { Settled } from "../../campaign/script/timeline.ts";
import type { Model } from "../../engine/check/models/model.ts";
import type { Data } from "../../engine/contract/history.ts";
import type { OperationAnswer } from "../../engine/contract/workload.ts";
import { memoized } from "../../engine/kernel/collections.ts";
import { shown } from "../../engine/plan/load/load-problem.ts";
import { isData } from "../../engine/registry/custom/own-answer.ts";
import { DEFAULT_KEY } from "./script-call.ts";

export interface ExportOperation {
  readonly f: string;
  readonly key: string;
  readonly input: Data;
  /** Whether the consistency model knows this operation, and so checks it. */
  readonly isJudged: boolean;
  readonly isRead: boolean;
  answerOf(value: unknown): OperationAnswer;
}

/** Operations for which a return value of `false` counts as a failure in the consistency models. */
const CONDITIONAL = new Set(["cas", "acquire", "release"]);

/** Collects the results of `sim.program` calls across all runs of a script. */
export class ExportOperations {
  private readonly model: Model | null;
  private readonly isKeyed: boolean;
  private readonly succeeded = new Map<string, ExportOperation>();
  /** The last error of each export that was called, or null if it has had none. */
  private readonly errors = new Map<string, string | null>();
  /**
   * For each export and machine, a description of the programming error that it threw, or null once a call
   * has returned.
   */
  private readonly bugs = new Map<string, string | null>();
  /**
   * The current run's operations by key. For the lock model, only the acquisitions that have not failed or
   * been released.
   */
  private readonly earlier = new Map<string, Set<ExportOperation>>();
  private hasConflict = false;

  constructor(model: Model | null, isKeyed: boolean) {
    this.model = model;
    this.isKeyed = isKeyed;
  }

  /**
   * @param args undefined if the export is read instead of called @throws RangeError if the model needs a key
   * that is missing
   */
  of(path: readonly string[], args: readonly unknown[] | undefined): ExportOperation {
    const { names = {}, queries = [] } = this.model ?? {};
    const last = path.at(-1) ?? "";
    const kind = args !== undefined && Object.hasOwn(names, last) ? names[last] : undefined;
    const hasKey = kind !== undefined && this.isKeyed;
    const [key, ...values] = hasKey ? (args ?? []) : [DEFAULT_KEY, ...(args ?? [])];
    if (typeof key !== "string" && typeof key !== "number")
      throw new RangeError(
        `sim.program: the model takes the first argument of ${last} as its key, got ${shown(key)}. If there are no keys, add isKeyed: false to the system`,
      );
    const f = kind === undefined ? path.join(".") : last;
    this.errors.set(f, this.errors.get(f) ?? null);
    const operation: ExportOperation = {
      f,
      key: String(key),
      input: dataOf(values.length > 1 ? values : values[0]),
      isJudged: kind !== undefined,
      isRead: args === undefined || queries.includes(kind ?? ""),
      answerOf: (value) =>
        value === false && CONDITIONAL.has(kind ?? "")
          ? { result: "fail", error: "returned false" }
          : { result: "ok", error: null, output: dataOf(value) },
    };
    if (kind !== undefined && !this.hasConflict) this.hasConflict = this.conflicts(operation, kind);
    return operation;
  }

  /**
   * Whether an earlier operation on the same key constrains this one's result. If none ever does, there is
   * nothing to check.
   */
  private conflicts(operation: ExportOperation, kind: string): boolean {
    const earlier = memoized(this.earlier, operation.key, () => new Set());
    const others = [...earlier];
    const released =
      kind === "release" && others.find(({ input }) => isDeepStrictEqual(input, operation.input));
    if (released) earlier.delete(released);
    else if (kind !== "release") earlier.add(operation);
    return (
      !released && others.some(({ isRead }) => isRead !== operation.isRead || !this.model?.queries?.length)
    );
  }

  ended(operation: ExportOperation, machine: string, answer: OperationAnswer, settled: Settled): void {
    const { result, error } = answer;
    if (result === "ok") this.succeeded.set(operation.f, operation);
    else this.errors.set(operation.f, error);
    if (result !== "ok" && this.model?.name === "lock") this.earlier.get(operation.key)?.delete(operation);
    const call = `${operation.f} on ${machine}`;
    if ("value" in settled) this.bugs.set(call, null);
    else if (!this.bugs.has(call) && isProgrammingError(settled.error))
      this.bugs.set(call, `${call} worked in no seed, and threw ${String(settled.error)}`);
  }

  endRun(): void {
    this.earlier.clear();
  }

  get hasSuccess(): boolean {
    return this.succeeded.size > 0;
  }

  /**
   * Lists what the calls to exports left untested. @param hasOtherSuccess whether an HTTP request or a
   * machine file operation has succeeded, or the final audit must succeed
   */
  gaps(hasOtherSuccess: boolean): Gap[] {
    const { model, succeeded, errors } = this;
    const gaps: Gap[] = [...errors]
      .filter(([f]) => !succeeded.has(f))
      .map(([f, error]) => [f, error ?? "no response"])
      .map(([f, error]) => ({
        unchecked: `a successful call of ${f}, which worked in no seed (${error})`,
        ...(succeeded.size === 0 &&
          !hasOtherSuccess && {
            failure: untested(
              `no call succeeded in any seed (${f}: ${error}). Add one that shows that the program works.`,
            ),
          }),
      }));
    for (const bug of this.bugs.values())
      if (bug !== null) gaps.push({ unchecked: `an export, because ${bug}`, failure: untested(bug) });
    const judged = [...succeeded.values()].filter(({ isJudged }) => isJudged);
    if (model === null || succeeded.size === 0) return gaps;
    const known = `the model ${model.name}, whose operations are ${Object.keys(model.names).join(", ")}`;
    const others = [...succeeded.values()].flatMap(({ f, isJudged }) => (isJudged ? [] : f));
    if (others.length > 0) gaps.push({ unchecked: `the calls of ${others.join(", ")} against ${known}` });
    const hasResult = judged.some(({ isRead }) => isRead || model.queries?.length === 0);
    if (!hasResult && !hasOtherSuccess)
      gaps.push({
        unchecked: `any result against ${known}`,
        failure: untested(`no call returned a result to check against ${known}`),
      });
    else if (!this.hasConflict && !hasOtherSuccess) {
      const advice = this.isKeyed ? ". If calls have no key, add isKeyed: false to the system" : "";
      const reason = `no two calls ${model.name === "lock" ? "competed for" : "wrote and read"} the same key${advice}`;
      gaps.push({ unchecked: `the model ${model.name}, because ${reason}`, failure: untested(`${reason}.`) });
    }
    return gaps;
  }
}

/**
 * Detects errors that indicate a bug. `fetch` also throws a TypeError on network failure, but that one has a
 * `cause`.
 */
const isProgrammingError = (error: unknown): boolean =>
  (error instanceof TypeError || error instanceof ReferenceError) && error.cause === undefined;

/**
 * Converts a value to JSON data. Values such as maps, which JSON would make indistinguishable, become their
 * `inspect` text.
 */
function dataOf(value: unknown): Data {
  if (isData(value)) return value;
  if (value === undefined) return null;
  if (Array.isArray(value) || value instanceof Set) return [...(value as Iterable<unknown>)].map(dataOf);
  return inspect(value, {
    depth: null,
    maxArrayLength: null,
    maxStringLength: null,
    breakLength: Infinity,
    sorted: true,
  });
}
