/**
 * Finds the two call patterns behind most service failures: a write that arrives more than once, and a write
 * based on a read that another write has made stale. Both also occur in correct runs, so they are reported as
 * observations and prove nothing.
 */
import { hasFailed, isRemote } from "../../campaign/report/calls/call-outcome.ts";
import type { Call } from "../../engine/contract/call.ts";
import { CLIENTS } from "../../engine/contract/program-steps.ts";
import { pushTo } from "../../engine/kernel/collections.ts";
import { matchedNothing, transactionOutcome } from "../calls/actions.ts";
import type { Pattern } from "../../campaign/explain/story-of-calls.ts";

/** Background work that repeats a request more often than this is treated as polling. */
const REPEATS_MAX = 5;
/** A write is assumed to depend on at most this many earlier calls made for the same request. */
const LOOK_BACK = 8;

/**
 * Identifies the request that a call was made for. One operation may send several concurrent requests, which
 * can race.
 */
const requestOf = (call: Call): string => `${actorOf(call)} ${call.parent}`;

/**
 * @param idle the polls that changed nothing
 * @param namesIn returns the identifiers from the violation that a call's request mentions
 */
export function findPatterns(
  calls: readonly Call[],
  idle: ReadonlySet<Call>,
  namesIn: (call: Call) => readonly string[],
): Pattern[] {
  const index = new CallIndex(calls, idle);
  return [...repeats(index, namesIn), ...index.writes.flatMap((write) => racesOf(write, index))];
}

function grouped<Key>(calls: readonly Call[], keysOf: (call: Call) => readonly Key[]): Map<Key, Call[]> {
  const groups = new Map<Key, Call[]>();
  for (const call of calls) for (const key of keysOf(call)) pushTo(groups, key, call);
  return groups;
}

const orderOf = ({ answeredAt, receivedAt }: Call): number => (answeredAt ?? receivedAt)?.order ?? Infinity;

class CallIndex {
  /** The calls that may have changed something. */
  readonly writes: readonly Call[];
  private readonly byId: Map<number | null, Call>;
  private readonly byActor: Map<string, Call[]>;
  private readonly byTransaction: Map<number | null, Call[]>;
  private readonly byTarget: Map<string, Call[]>;

  constructor(calls: readonly Call[], idle: ReadonlySet<Call>) {
    this.byId = new Map(calls.map((call) => [call.id, call]));
    this.byActor = grouped(calls, (call) => [requestOf(call)]);
    this.byTransaction = grouped(calls, ({ transaction }) => (transaction === null ? [] : [transaction]));
    this.writes = calls.filter(
      (call) =>
        call.access.writes.length > 0 &&
        !idle.has(call) &&
        mayHaveEffect(call) &&
        this.commitOf(call) !== undefined,
    );
    this.byTarget = grouped(this.writes, ({ to, access }) => access.writes.map((name) => `${to} ${name}`));
  }

  /**
   * Returns the commit that makes a write visible (undefined if none), or the write itself outside a
   * transaction.
   */
  commitOf(call: Call): Call | undefined {
    const last = this.byTransaction.get(call.transaction)?.at(-1);
    if (last === undefined) return call;
    const outcome = transactionOutcome(last, last.answer);
    return outcome === "committed" || (outcome === "unknown" && last.receivedAt !== null) ? last : undefined;
  }

  /** Returns the position in the event order (`CallMoment.order`) at which a write became visible. */
  effectOf(write: Call): number {
    return orderOf(this.commitOf(write) ?? write);
  }

  writesTo(machine: string, names: readonly string[]): Call[] {
    return names.flatMap((name) => this.byTarget.get(`${machine} ${name}`) ?? []);
  }

  /** Whether another write to the same table or key became visible after this one. */
  isOverwritten(write: Call): boolean {
    return this.writesTo(write.to, write.access.writes).some(
      (call) => this.effectOf(call) > this.effectOf(write),
    );
  }

  /** Whether the two calls were made for different parent requests that overlapped in time. */
  areConcurrent(first: Call, second: Call): boolean {
    const [a, b] = [this.byId.get(first.parent), this.byId.get(second.parent)];
    if (a === undefined || b === undefined || a === b) return false;
    const [earlier, later] = a.id < b.id ? [a, b] : [b, a];
    return later.sentAt.order < (earlier.endedAt?.order ?? Infinity);
  }

  /** Returns the calls just before and after this one that were made for the same request. */
  around(call: Call): { readonly before: Call[]; readonly after: Call[] } {
    const own = this.byActor.get(requestOf(call)) ?? [];
    const at = own.indexOf(call);
    return {
      before: own.slice(Math.max(0, at - LOOK_BACK), at),
      after: own.slice(at + 1, at + 1 + LOOK_BACK),
    };
  }
}

/**
 * Whether a call may have changed state. A service can return an error after doing its work, but a database
 * does not.
 */
function mayHaveEffect(call: Call): boolean {
  const { receivedAt, answer } = call;
  if (answer === null) return receivedAt !== null;
  if (answer.isError) return isRemote(call) && !answer.status.startsWith("4");
  return !matchedNothing(answer);
}

function repeats(index: CallIndex, namesIn: (call: Call) => readonly string[]): Pattern[] {
  const groups = grouped(index.writes, (call) => {
    const { to, operation, kind, request } = call;
    return [
      `${to} ${operation} ${request.summary} ${request.body}`,
      ...namesIn(call).map((name) => `${to} ${kind} ${name}`),
    ];
  });
  return [...groups.values()].flatMap((calls): Pattern[] => {
    const [first, second] = calls;
    if (first === undefined || second === undefined) return [];
    const isRetry =
      calls.every(({ operation }) => operation === first.operation) && !index.areConcurrent(first, second);
    // Test clients send duplicates on purpose, so report only the duplicate calls that the service makes as a
    // result.
    if (first.from === CLIENTS && isRemote(first) && !(isRetry && hasFailed(first))) return [];
    if (calls.length > REPEATS_MAX && (first.operation === null || !isRetry)) return [];
    if (first.transaction !== null && first.transaction === second.transaction) return [];
    const key = idempotencyKeyOf(first);
    const isIdempotent =
      /^(?:PUT|DELETE|H?SET|H?DEL|SADD|P?EXPIRE) /i.test(first.kind) ||
      (key !== undefined && key === idempotencyKeyOf(second));
    // If the first attempt or a call after it failed, that often explains why the request was repeated.
    const reason = [first, ...index.around(first).after].find(
      (call) => call.id < second.id && hasFailed(call),
    );
    let weight = isRemote(first) || reason === first ? 1 : 0.6;
    if (isIdempotent || !isRetry) weight = 0.3;
    const failedAttempts = Object.values(index.around(first))
      .flat()
      .filter((call) => hasFailed(call) && call.request.summary === first.request.summary);
    return [
      {
        kind: "repeat",
        calls,
        context: reason === undefined ? failedAttempts : [reason, ...failedAttempts],
        weight,
      },
    ];
  });
}

function racesOf(write: Call, index: CallIndex): Pattern[] {
  const reads = index
    .around(write)
    .before.filter(
      (call) =>
        call.access.writes.length === 0 &&
        !hasFailed(call) &&
        (call.endedAt?.order ?? Infinity) < write.sentAt.order,
    );
  const latest = new Map(reads.map((read) => [read.request.summary, read]));
  return [...latest.values()].flatMap((read) => {
    const isSameTarget =
      read.to === write.to && write.access.writes.some((name) => read.access.reads.includes(name));
    const between = index.writesTo(read.to, read.access.reads).filter((other) => {
      const at = index.effectOf(other);
      return (
        orderOf(read) < at &&
        at < index.effectOf(write) &&
        requestOf(other) !== requestOf(write) &&
        mayOverlap(read, other)
      );
    });
    return between.slice(0, LOOK_BACK).map((other): Pattern => {
      const { before, after } = index.around(other);
      const sameRead = before.findLast(({ kind }) => kind === read.kind);
      const invalidation = isSameTarget
        ? undefined
        : after.find((call) => index.writesTo(write.to, write.access.writes).includes(call));
      const isLostUpdate =
        isSameTarget && other.kind === write.kind && sameRead?.answer?.summary === read.answer?.summary;
      const isStaleCopy =
        invalidation !== undefined &&
        invalidation.kind !== write.kind &&
        index.effectOf(invalidation) < index.effectOf(write);
      // Two requests that both fill a missing key with data from another machine do not lose an update.
      const isDoubleFill =
        read.answer?.status === "nil" && reads.some(({ id, to }) => id > read.id && to !== read.to);
      let weight = isSameTarget ? 0.4 : 0.3;
      if (isLostUpdate && !isDoubleFill) weight = usesResult(write, read) ? 1 : 0.6;
      // Storing a stale copy loses no data, so score it below a lost update, and lower still if a later write
      // replaces it.
      else if (isStaleCopy) weight = index.isOverwritten(write) ? 0.6 : 0.8;
      const context = [sameRead, invalidation, index.commitOf(other), index.commitOf(write)].filter(
        (call) => call !== undefined,
      );
      return {
        kind: "race",
        calls: [read, other, write],
        context,
        weight,
      };
    });
  });
}

/**
 * Whether a write sets a field that was read, or contains a number that was read, plus or minus 1. True if
 * the read had no fields.
 */
function usesResult({ request }: Call, { answer }: Call): boolean {
  const fields = [...(answer?.body ?? "").matchAll(/"(\w+)":"?(\d*)/g)];
  const words = new Set(request.summary.split(/\bwhere\b/i)[0]?.match(/[\w#]+/g));
  const isCountedOn = (number: string): boolean =>
    number !== "" && [-1, 1].some((step) => words.has(String(Number(number) + step)));
  return (
    fields.length === 0 || fields.some(([, name = "", number = ""]) => words.has(name) || isCountedOn(number))
  );
}

/**
 * Whether two statements may touch the same rows. False if they filter on the same column with different
 * values.
 */
function mayOverlap(a: Call, b: Call): boolean {
  const others = conditionsOf(b);
  return [...conditionsOf(a)].every(([column, value]) => (others.get(column) ?? value) === value);
}

function conditionsOf({ request: { body = "" } }: Call): Map<string, string> {
  const [, filter = ""] = /(?:\bwhere\b|"(?:filter|q|query)":\{)([^}]*)/i.exec(body) ?? [];
  const pairs = filter.matchAll(/(\w+)["`]? ?[=:] ?('[^']*'|"[^"]*"(?!\.)|\d+)/g);
  return new Map([...pairs].map(([, column = "", value = ""]) => [column, value]));
}

/** Names who made a call: a machine and a client operation, or just the machine for background work. */
export const actorOf = ({ from, operation }: Call): string =>
  operation === null ? from : `${from} (${operation})`;

export function idempotencyKeyOf({ request: { headers = {} } }: Call): string | undefined {
  return Object.entries(headers).find(([name]) => name.includes("idempoten"))?.[1];
}
