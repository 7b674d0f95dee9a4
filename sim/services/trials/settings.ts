/** The machine file's settings for the race, partial-failure and scale-out searches. */
import { PARTIAL_FAILURES, RACES, SCALE_OUT } from "../../campaign/trials/trials.ts";
import type { Effect } from "../stores/effect.ts";
import type { CheckLevels } from "../calls/checks/check-levels.ts";
import type { TrialPair } from "./plan-format.ts";

export interface RaceSettings {
  /**
   * Known causes not to report, as findings print them: `"lost-update: posts.likes @ POST /likes"`. A request
   * pair alone, such as `"DELETE /posts/{id} + POST /likes"`, accepts all of its races.
   */
  readonly accept?: readonly string[];
  /** Tables, collections or key patterns whose content is not compared. */
  readonly ignore?: readonly string[];
  /**
   * Tables or fields, such as `"notes.version"`, to compare even though the search would ignore them by
   * default.
   */
  readonly compare?: readonly string[];
  /**
   * Hand-written operations that run once, in this order, before any race is tested, for example to log in
   * and create test data.
   */
  readonly setup?: readonly string[];
  /** Set to 2 if the hand-written operations act as the `user` that they are given. Default: 1. */
  readonly users?: 1 | 2;
}

export interface PartialFailureSettings {
  /**
   * Known causes not to report, as findings print them. An operation such as `"POST /imports"` accepts all of
   * its findings, and `"start"` those of replica startup.
   */
  readonly accept?: readonly string[];
  /** Tables, collections, key patterns or provider routes whose content is not compared. */
  readonly ignore?: readonly string[];
  /**
   * Tables or fields, such as `"notes.version"`, to compare even though the search would ignore them by
   * default.
   */
  readonly compare?: readonly string[];
  /**
   * Operations that their sender delivers at least once. Default: those with an event id or webhook headers.
   */
  readonly webhooks?: readonly string[];
  /**
   * Provider calls that must happen exactly once, such as `"POST /sms"` or `"mails"`. Calls that order a
   * quantity are included automatically, unless the service treats them as optional.
   */
  readonly critical?: readonly string[];
  /**
   * How long the system may take to finish or undo a request. Default: 6 minutes, plus a day for work that is
   * stuck.
   */
  readonly settleMs?: number;
}

export interface ScaleOutSettings {
  /**
   * Operations whose findings are known and not reported, such as `"POST /drafts"`. `"jobs"` covers all
   * scheduled work.
   */
  readonly accept?: readonly string[];
  /**
   * Tables, provider routes, push types, or reads such as `"GET /metrics"`, that may differ between
   * instances.
   */
  readonly ignore?: readonly string[];
  /** A difference between instances that ends within this time is only a warning. Default: 31 minutes. */
  readonly settleMs?: number;
}

export interface TrialSettings {
  readonly checks?: CheckLevels;
  readonly races?: RaceSettings;
  readonly partialFailures?: PartialFailureSettings;
  readonly scaleOut?: ScaleOutSettings;
}

/** The machine file field that holds each scenario's settings. */
export const SETTINGS_FIELD = {
  [RACES]: "races",
  [PARTIAL_FAILURES]: "partialFailures",
  [SCALE_OUT]: "scaleOut",
} as const;

/** Matches the internal Redis keys of job queues. These are not compared; only the jobs' effects are. */
export const QUEUE_KEY = /^(?:bull|bq):/;

/**
 * Builds filters for the changes that count as stored state. Ignored tables, job queues and expiring keys do
 * not count.
 */
export function stateFilter(ignored: readonly string[]): {
  isIgnored: (table: string) => boolean;
  isState: (effect: Effect) => boolean;
} {
  const tables = new Set(ignored.map((table) => table.toLowerCase()));
  const isIgnored = (table: string): boolean => tables.has(table.toLowerCase()) || QUEUE_KEY.test(table);
  return { isIgnored, isState: ({ table, isTemporary }) => isTemporary !== true && !isIgnored(table) };
}

/** The effects that are compared: those that neither expire nor belong to an ignored table. */
export const lastingIn = (effects: readonly Effect[], isIgnored: (table: string) => boolean): Effect[] =>
  effects.filter(({ table, isTemporary }) => isTemporary !== true && !isIgnored(table));

/** How the machine file names a pair, such as `POST /orders + DELETE /carts/{id}`. */
export function pairName(labels: readonly string[]): string {
  return [...new Set(labels)].sort().join(" + ");
}

export const trialName = (pair: TrialPair, labels: readonly string[]): string =>
  ownNameOf(pair) ?? pairName([...labels, ...(pair.job ? [pair.job.name] : [])]);

/**
 * Compares two pair names. A parameter may be written as `{id}` or `:id`, and either operation may come
 * first.
 */
export function isSamePair(a: string, b: string): boolean {
  const plain = (name: string): string =>
    pairName(
      name
        .replaceAll(/\/:(\w+)/g, "/{$1}")
        .trim()
        .split(/\s+\+\s+/),
    );
  return plain(a) === plain(b);
}

/** The machine file's name for a test of startup or of a job. Undefined for a test of requests. */
export function ownNameOf({ fault, job, sequence }: TrialPair): string | undefined {
  if (sequence?.kind === "jobs") return sequence.kind;
  if (fault?.kind === "away") return `start without ${fault.store}`;
  if (fault?.kind === "cold") return `first use of ${fault.backend}`;
  return fault?.kind === "start" ? fault.kind : fault && job?.name;
}
