import type { History, Operation } from "../contract/history.ts";
import type { Violation } from "../contract/invariant.ts";
import { subjectIdentity } from "../contract/subject-text.ts";

/**
 * How a run failed, without names and times. A smaller plan must have the same fingerprint to count as the
 * same failure: the same broken invariant, the same subject, and the same kinds of operations and results in
 * the certificate.
 */
export interface Fingerprint {
  readonly invariant: string;
  readonly policy: string;
  /**
   * Each kind of operation in the certificate once, sorted. Their number does not matter, because a smaller
   * plan has fewer. A certificate without operations has its sentence instead, without names and numbers.
   */
  readonly shape: readonly string[];
}

/**
 * @param history the history of the run, which shows who wrote the values that the certificate's reads
 *   returned
 */
export function fingerprintOf(subject: string, violation: Violation, history: History): Fingerprint {
  const { invariant, operations, summary, cause } = violation;
  if (cause !== undefined) return { invariant, policy: subject, shape: [cause] };
  if (operations.length === 0) return { invariant, policy: subject, shape: [namelessText(summary)] };
  const read = new Set(operations.flatMap((operation) => valueRead(operation) ?? []));
  const writes = new Map<string, Operation>();
  for (const write of history) {
    const { kind, value } = write;
    if (kind !== "get" && value !== null && read.has(value)) writes.set(value, write);
  }
  return {
    invariant,
    policy: subject,
    shape: [...new Set(operations.map((each) => shapeOf(each, writes)))].sort(),
  };
}

/** The shape of a trial's violation in older baselines and plans, which identify it by its routes. Null for other violations. */
export function formerShapeOf(violation: Violation): readonly string[] | null {
  if (violation.rule === undefined) return null;
  return fingerprintOf("", { ...violation, cause: violation.formerCause }, []).shape;
}

export function isSameFingerprint(a: Fingerprint, b: Fingerprint): boolean {
  return fingerprintIdentity(a) === fingerprintIdentity(b);
}

/**
 * The form in which shapes are compared. A sentence may stand in place of operations, and files still contain
 * those of earlier versions: they wrote times of ten seconds or more in seconds, and worded one message differently.
 */
export function comparableShape(shape: readonly string[] | null): readonly string[] | null {
  const comparable = (part: string): string =>
    part.replaceAll(/# s\b/g, "# m").replace(" ignored the request # ", " took no heed of request # ");
  return shape?.map(comparable) ?? null;
}

/** Equal for equal fingerprints, whichever name of the subject they use. */
function fingerprintIdentity(fingerprint: Fingerprint): string {
  const { policy, shape } = fingerprint;
  return fingerprintText({
    ...fingerprint,
    policy: subjectIdentity(policy),
    shape: comparableShape(shape) ?? [],
  });
}

/** For example "linearizable under naive: get ok, a miss + set ok". */
export function fingerprintText({ invariant, policy, shape }: Fingerprint): string {
  return `${invariant} under ${policy}: ${shape.join(" + ")}`;
}

/** A message may contain a whole stack or state. Its beginning is enough to identify it. */
const TEXT_MAX = 500;

/** For example "set indeterminate", "get ok, a miss" or "get ok, a value of a failed set". */
function shapeOf(operation: Operation, writes: ReadonlyMap<string, Operation>): string {
  const { kind, result, effect } = operation;
  if (kind === "call") return `${operation.f ?? kind} ${result}`;
  const isRead = result === "ok" && (kind === "get" || effect === "found");
  if (!isRead) return `${kind} ${result}${effect === undefined ? "" : `, ${effect}`}`;
  const value = valueRead(operation);
  if (value === null) return `${kind} ok, a miss`;
  const write = writes.get(value);
  if (write === undefined) return `${kind} ok, a value that nobody wrote`;
  const origin = { ok: "a", indeterminate: "an indeterminate", fail: "a failed" } as const;
  return `${kind} ok, a value of ${origin[write.result]} ${write.kind}`;
}

function valueRead({ kind, effect, value, found }: Operation): string | null {
  return kind === "get" ? value : effect === "found" ? (found ?? null) : null;
}

/** Removes quoted texts, words with digits, and counted things from a sentence. */
export function namelessText(text: string): string {
  return text
    .slice(0, TEXT_MAX)
    .replaceAll(/"(?:[^"\\]|\\.)*"/g, '"…"')
    .replaceAll(/[^\s(),;:]*\d[^\s(),;:]*/g, "#")
    .replaceAll(/# (\w+)s\b/g, "# $1");
}
