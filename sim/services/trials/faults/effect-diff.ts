/**
 * Compares the state after a faulty run with two baselines: the request's complete effect, and no effect at
 * all.
 */
import type { Effect } from "../../stores/effect.ts";
import { type TrialResponse, isTurnedAway } from "../observation.ts";
import {
  countNewRows,
  type Fields,
  lastNameOf,
  MISSING,
  type Outcome,
  type RowChange,
  textOf,
} from "../outcome.ts";
import { QUEUE_KEY } from "../settings.ts";
import { UsualValues } from "./failure-marks.ts";
import { callsTo, refersToAnswer } from "./provider-calls.ts";
import { credentialTables, isTimestamp, ownerTables } from "./row-roles.ts";
import { type StuckValue, stuckValuesIn } from "./stuck-values.ts";

/**
 * The control runs: `all` sends the request without a fault, and `none` sends nothing. Both wait as long as
 * the faulty run.
 */
export interface Controls {
  readonly all: Outcome;
  readonly none: Outcome;
  /**
   * Like `none`, but it waits as long as `all`. The two differ only when checking a retry, for which `none`
   * waits less.
   */
  readonly beside: Outcome;
  /** The state after each backend call of the fault-free request. */
  readonly steps: readonly Outcome[];
}

export interface Left extends RowChange {
  /** Whether this is a call to an external provider or an email, rather than a stored row. */
  readonly isOutside: boolean;
  /**
   * Whether the call must happen exactly once: it places a required order, or the machine file lists it as
   * critical.
   */
  readonly isCritical: boolean;
  readonly isCredential: boolean;
  /** Whether this is the parent of other rows that the request deletes. */
  readonly isOwner: boolean;
  /** Whether the change only records a time, like a "last seen" column. */
  readonly isTimestamp: boolean;
}

export interface EffectDiff {
  /**
   * How much of the effect was applied. `recorded`: the service stored that the request failed. `more`:
   * something was done twice.
   */
  readonly extent: "all" | "none" | "recorded" | "partial" | "more";
  /** The changes that this run made. */
  readonly rows: readonly Left[];
  /**
   * The changes that a fault-free run makes and this run lacks. `extra` has the changes that only this run
   * made.
   */
  readonly missing: readonly Left[];
  readonly extra: readonly Left[];
  readonly doubled: readonly Left[];
  readonly stuck: readonly StuckValue[];
  /**
   * The first read that differs from the fault-free run. `unlikeNone` is the same for the run without the
   * request.
   */
  readonly unlikeAll: ReadDifference | null;
  readonly unlikeNone: ReadDifference | null;
}

export interface ReadDifference {
  readonly read: TrialResponse;
  readonly field: string;
  readonly got: string;
  readonly expected: string;
}

export interface Judging {
  readonly isProvider: (machine: string) => boolean;
  readonly isCritical: (table: string) => boolean;
  /**
   * Whether a call failed or a process ended. Only then may a service record a failure or compensate for one.
   */
  readonly hasFault: boolean;
  /**
   * Set if even the fault-free baseline run may lose work, in which case it cannot show which tables the
   * request writes.
   */
  readonly isControlInDoubt?: boolean;
}

/**
 * Shortens generated-id placeholders to `new`. They include a row hash, so one changed row would alter all
 * that refer to it.
 */
const withoutNames = (text: string): string => text.replaceAll(/"?new [^\s"]+ \d+"?/g, "new");

function contentOf(fields: Fields | null): Fields | null {
  return fields && new Map([...fields].map(([name, value]) => [name, withoutNames(value)]));
}

const identityOf = ({ table, key, after }: RowChange): string =>
  `${table} ${key} ${after === null ? "deleted" : textOf(contentOf(after))}`;

function without<T extends RowChange>(rows: readonly T[], others: readonly RowChange[]): T[] {
  const left = others.map(identityOf);
  return rows.filter((row) => left.splice(left.indexOf(identityOf(row)) >>> 0, 1).length === 0);
}

const asContent = (row: RowChange): RowChange => ({
  ...row,
  before: contentOf(row.before),
  after: contentOf(row.after),
});

export function diffOf(outcome: Outcome, controls: Controls, judging: Judging): EffectDiff {
  const { all, none, beside, steps } = controls;
  const effects = [outcome, all].flatMap(({ observation }) => observation.effects);
  const effectOf = ({ table }: RowChange): Effect => effects.find((each) => each.table === table) as Effect;
  const [credentials, owners] = [credentialTables(all.observation), ownerTables(all.observation)];
  function leftIn({ rows }: Outcome, idle: Outcome): Left[] {
    const changed = rows.filter(
      ({ before, after }) =>
        before === null || after === null || textOf(contentOf(before)) !== textOf(contentOf(after)),
    );
    return without(changed, idle.rows).map((row) => {
      const { machine, keyFields } = effectOf(row);
      const isOutside = judging.isProvider(machine) && keyFields.length === 0;
      return {
        ...row,
        isOutside,
        isCritical: judging.isCritical(row.table),
        isCredential: !isOutside && credentials.has(row.table),
        isOwner: owners.has(row.table),
        isTimestamp: !isOutside && isTimestamp(asContent(row), all.observation),
      };
    });
  }
  const whole = leftIn(all, beside);
  const isOfRequest = ({ table }: RowChange): boolean =>
    judging.isControlInDoubt === true || whole.some((row) => row.table === table);
  const found = leftIn(outcome, none);
  const usual = new UsualValues(
    whole.map(asContent),
    [...steps, none].flatMap(({ rows }) => rows.map(asContent)),
  );
  const notes = new Set<string>();
  /**
   * Replaces a row with the expected row if they differ only in a worker's retry metadata. Drops the row if
   * it belongs to a job from before the request, since the fault may have hit that job too.
   */
  function withoutNotes(row: Left): Left[] {
    for (const other of [...whole, ...none.rows]) {
      if (other.table !== row.table || other.key !== row.key) continue;
      const [own, expected] = [asContent(row), asContent(other)];
      if (own.after === null || expected.after === null) continue;
      const names = [...own.after.keys(), ...expected.after.keys()].filter(
        (name) => own.after?.get(name) !== expected.after?.get(name),
      );
      if (!names.every((name) => usual.isNote(own, expected, name))) continue;
      for (const name of names) notes.add(lastNameOf(name));
      return whole.filter((each) => each === other);
    }
    return [row];
  }
  const own = found.filter(isOfRequest);
  const unlike = judging.hasFault ? without(own, whole).filter(({ isOutside }) => !isOutside) : [];
  const rows = own.flatMap((row) => (unlike.includes(row) ? withoutNotes(row) : row));
  const others = judging.hasFault ? found.filter((row) => !isOfRequest(row)) : [];
  // Treat a call to a provider route that the request normally never uses as undoing an earlier call, like a
  // refund.
  for (const undoing of others.filter(({ isOutside }) => isOutside)) {
    const calls = rows.filter((row) => row.isOutside && effectOf(row).machine === effectOf(undoing).machine);
    const undone = calls.findLast(({ isCritical }) => isCritical) ?? calls.at(-1);
    if (undone === undefined || callsTo(undoing.table, outcome.observation).length === 0) continue;
    const isWhole = rows.length === whole.length && without(whole, rows).length === 0;
    if (!isWhole || refersToAnswer(undoing, undone, outcome.observation))
      rows.splice(rows.lastIndexOf(undone), 1);
  }

  const [missing, extra] = [without(whole, rows), without(rows, whole)];
  const isRecorded =
    judging.hasFault &&
    ([...extra, ...others].some(
      (row) => !row.isOutside && usual.hasMark(isOfRequest(row) ? asContent(row) : row),
    ) ||
      (hasFailedJob(outcome) && !hasFailedJob(all)));
  const doubled = extra.filter((row) =>
    row.before === null
      ? countNewRows(whole, row.table) > 0 && countNewRows(rows, row.table) > countNewRows(whole, row.table)
      : missing.some((once) => once.table === row.table && once.key === row.key && isMultipleOf(row, once)),
  );
  function extentOf(): EffectDiff["extent"] {
    if (missing.length + extra.length === 0) return "all";
    if (doubled.some(({ isCritical }) => isCritical)) return "more";
    if (isRecorded) return "recorded";
    if (rows.length === 0) return "none";
    return doubled.length > 0 ? "more" : "partial";
  }
  const [unlikeAll, unlikeNone] = [readDifference(outcome, all, notes), readDifference(outcome, none, notes)];
  const stuck = stuckValuesIn(
    [...extra, ...others].filter(({ isOutside }) => !isOutside).map(asContent),
    steps.flatMap((step) => without(step.rows, none.rows).map(asContent)),
    whole.map(asContent),
  );
  return { extent: extentOf(), rows, missing, extra, doubled, stuck, unlikeAll, unlikeNone };
}

/**
 * Whether a number changed by a multiple of its usual change, such as a balance that grew by twice the
 * amount.
 */
function isMultipleOf({ before, after }: RowChange, once: RowChange): boolean {
  const numberIn = (fields: Fields | null, name: string): number =>
    Number(fields?.get(name)?.replaceAll('"', ""));
  return [...(contentOf(after)?.keys() ?? [])].some((name) => {
    const times =
      (numberIn(after, name) - numberIn(before, name)) /
      (numberIn(once.after, name) - numberIn(before, name));
    return Number.isFinite(times) && times > 1.5;
  });
}

export function changesNumber({ before, after }: RowChange): boolean {
  return [...(contentOf(after) ?? [])].some(
    ([name, value]) =>
      /^"?-?[\d.]+"?$/.test(value) && before !== null && !["null", value].includes(before.get(name) ?? value),
  );
}

/** BullMQ keeps permanently failed jobs in a set whose key ends in `:failed`. */
const hasFailedJob = ({ observation }: Outcome): boolean =>
  observation.effects.some(
    ({ table, count, row }) =>
      count > 0 && QUEUE_KEY.test(table) && JSON.stringify(row["key"]).endsWith(':failed"'),
  );

/**
 * Skips reads rejected as unauthorized, since a restart may end a session. @param ignored field names,
 * without their paths
 */
export function readDifference(
  outcome: Outcome,
  control: Outcome,
  ignored: ReadonlySet<string> = new Set(),
): ReadDifference | null {
  for (const [at, read] of outcome.observation.reads.entries()) {
    const index = control.observation.reads.findIndex(({ request }) => request.id === read.request.id);
    const usual = control.observation.reads[index];
    if (usual === undefined || isTurnedAway(read) || isTurnedAway(usual)) continue;
    const own = contentOf(outcome.reads[at] ?? null) as Fields;
    const other = contentOf(control.reads[index] ?? null) as Fields;
    const field = [...own.keys(), ...other.keys()].find(
      (name) => own.get(name) !== other.get(name) && !ignored.has(lastNameOf(name)),
    );
    if (field !== undefined)
      return { read, field, got: own.get(field) ?? MISSING, expected: other.get(field) ?? MISSING };
  }
  return null;
}
