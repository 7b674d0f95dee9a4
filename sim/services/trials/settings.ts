/** What a machine file says about trials. */
import { PARTIAL_FAILURES, RACES, SCALE_OUT, type TrialPair } from "../../campaign/trials/trials.ts";
import type { Effect } from "../effects/effect.ts";
import type { CheckLevels } from "../calls/checks/check-levels.ts";

export interface RaceSettings {
  /** Known causes, as findings print them: `"lost-update: posts.likes"`. A pair such as `"POST /likes"` or `"DELETE /posts/{id} + POST /likes"` accepts all of its races. */
  readonly accept?: readonly string[];
  /** Tables, collections or patterns of keys whose content does not matter. */
  readonly ignore?: readonly string[];
  /** Tables or fields, such as `"notes.version"`, that the search would leave out by itself. */
  readonly compare?: readonly string[];
  /** Hand-written operations that run once before all trials, in this order, as to log in and to create what the others use. */
  readonly setup?: readonly string[];
  /** 2 if hand-written operations act as the `user` that they are given. Default: 1. */
  readonly users?: 1 | 2;
}

export interface PartialFailureSettings {
  /** Known causes, as findings print them. An operation such as `"POST /imports"` accepts all of its findings. `"start"` is the start of replicas. */
  readonly accept?: readonly string[];
  /** Tables, collections, patterns of keys or routes of providers whose content does not matter. */
  readonly ignore?: readonly string[];
  /** Tables or fields, such as `"notes.version"`, that the search would leave out by itself. */
  readonly compare?: readonly string[];
  /** Operations that their sender delivers at least once. Default: those with the id or the headers of an event. */
  readonly webhooks?: readonly string[];
  /** Effects at providers that must be exact, such as `"POST /sms"` or `"mails"`. Those that order a quantity are, unless the service does without them. */
  readonly critical?: readonly string[];
  /** How long the system gets to finish or undo a request. Default: 6 minutes, and a day more for work that is stuck. */
  readonly settleMs?: number;
}

export interface ScaleOutSettings {
  /** Operations whose findings are known, such as `"POST /drafts"`. `"jobs"` is all that runs on a schedule. */
  readonly accept?: readonly string[];
  /** Tables, routes of providers, kinds of pushes, or reads such as `"GET /metrics"`, which may differ. */
  readonly ignore?: readonly string[];
  /** A difference that ends within this time is only a warning. Default: 31 minutes. */
  readonly settleMs?: number;
}

export interface TrialSettings {
  readonly checks?: CheckLevels;
  readonly races?: RaceSettings;
  readonly partialFailures?: PartialFailureSettings;
  readonly scaleOut?: ScaleOutSettings;
}

/** Where each scenario has its settings. */
export const SETTINGS_FIELD = {
  [RACES]: "races",
  [PARTIAL_FAILURES]: "partialFailures",
  [SCALE_OUT]: "scaleOut",
} as const;

/** The bookkeeping of job queues. What the jobs do is what counts. */
export const QUEUE_KEY = /^(?:bull|bq):/;

/** Whether an effect is a part of the stored state. Keys that expire count by what reads show. */
export function stateFilter(ignored: readonly string[]): {
  isIgnored: (table: string) => boolean;
  isState: (effect: Effect) => boolean;
} {
  const tables = new Set(ignored.map((table) => table.toLowerCase()));
  const isIgnored = (table: string): boolean => tables.has(table.toLowerCase()) || QUEUE_KEY.test(table);
  return { isIgnored, isState: ({ table, isTemporary }) => isTemporary !== true && !isIgnored(table) };
}

/** The effects that outlast a trial and are compared. */
export const lastingIn = (effects: readonly Effect[], isIgnored: (table: string) => boolean): Effect[] =>
  effects.filter(({ table, isTemporary }) => isTemporary !== true && !isIgnored(table));

/** How the machine file names a pair, such as `POST /orders + DELETE /carts/{id}`. */
export function pairName(labels: readonly string[]): string {
  return [...new Set(labels)].sort().join(" + ");
}

/** @param labels of its requests */
export const trialName = (pair: TrialPair, labels: readonly string[]): string =>
  ownNameOf(pair) ?? pairName([...labels, ...(pair.job ? [pair.job.name] : [])]);

/** A parameter may be written as `{id}` or as `:id`, and either operation may come first. */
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

/** How the machine file names a trial that is about no request. */
export function ownNameOf({ fault, job, sequence }: TrialPair): string | undefined {
  if (sequence?.kind === "jobs") return sequence.kind;
  if (fault?.kind === "away") return `start without ${fault.store}`;
  if (fault?.kind === "cold") return `first use of ${fault.backend}`;
  return fault?.kind === "start" ? fault.kind : fault && job?.name;
}
