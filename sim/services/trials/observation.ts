/** What a trial is, and what is seen of it. */
import type { Data } from "../../engine/contract/history.ts";
import type { PlanOperation } from "../../engine/contract/plan.ts";
import { CLIENTS } from "../../engine/contract/program-steps.ts";
import type { Overlap } from "../../campaign/trials/trials.ts";
import type { LiveCall } from "../calls/live-call.ts";
import type { Effect } from "../effects/effect.ts";
import type { WaitKind } from "../nodejs/net/wiretap.ts";
import type { Aliases } from "./aliases.ts";

/** A program has begun to wait for something that is no call. */
export interface Wait {
  readonly activity: string;
  readonly kind: WaitKind;
  /** Since the trial began. */
  readonly afterMs: number;
}

/** Requests are named by their index in the pair. */
export type Order = { readonly kind: "sequence"; readonly requests: readonly number[] } | Overlap;

/** A client sends a script of Redis whole, or by its hash, depending on what it has sent before. Null for a hash that is refused. */
export const holdKindOf = ({ request, answer }: LiveCall): string | null =>
  request.protocol !== "redis"
    ? request.kind
    : answer?.status === "NOSCRIPT"
      ? null
      : request.kind.replace(/^EVALSHA/, "EVAL");

export const inSequence = (...requests: number[]): Order => ({ kind: "sequence", requests });

export interface TrialResponse {
  readonly request: PlanOperation;
  /** Its id in the history. */
  readonly operation: string;
  /** With the values of its references. */
  readonly input: Data;
  /** 0 without an answer, and 200 for a result that is no HTTP response. */
  readonly status: number;
  readonly isAccepted: boolean;
  readonly output: Data;
  /** Of the response, or else the error. */
  readonly body: Data;
  readonly tookMs: number;
  /** No answer came before its deadline. */
  readonly isTimedOut?: boolean;
  /** Of a read that was not sent again: the trial with the same stored state, whose answer this is. */
  readonly takenFrom?: Observation;
}

export interface Observation {
  readonly order: Order;
  /** By the index of the request. Undefined for one that was not sent. */
  readonly answers: readonly (TrialResponse | undefined)[];
  readonly effects: readonly Effect[];
  readonly reads: readonly TrialResponse[];
  /** Those that the requests have caused, and the requests themselves. */
  readonly calls: readonly LiveCall[];
  readonly waits?: readonly Wait[];
  /** Writes to files and to SQLite. Only a race that traces source lines has them. */
  readonly diskWrites?: readonly LiveCall[];
  /** The last words of a program that has ended. */
  readonly crash: string | null;
  /** What the programs have printed or answered of their own mistakes, until the requests had settled. */
  readonly typeErrors?: readonly string[];
  /** By the values of this start, those of the first, which the fields above have in their place. `calls` has the former. */
  readonly aliases: Aliases;
  /** False if the request never came to the point of its order. */
  readonly isAsOrdered: boolean;
}

export const answersOf = ({ answers }: Observation): TrialResponse[] =>
  answers.flatMap((answer) => answer ?? []);

export const hasHung = ({ isTimedOut }: TrialResponse): boolean => isTimedOut === true;

export const hasFailed = ({ status }: TrialResponse): boolean => status === 0 || status >= 500;

export const statusText = ({ status }: TrialResponse): string =>
  status === 0 ? "no answer" : String(status);

/** The request of a client itself. */
export const sentCallOf = (calls: readonly LiveCall[], operation: string | undefined): LiveCall | undefined =>
  calls.find(({ from, activity }) => from === CLIENTS && activity === operation);

/** What clients have sent, without their handshakes. */
export const sentCallsIn = ({ calls }: Observation): LiveCall[] =>
  calls.filter(({ from, request }) => from === CLIENTS && request.isHousekeeping !== true);

/** Whether clients have sent nothing but reads. */
export const onlyReads = ({ calls }: Observation): boolean =>
  calls.every(({ from, request }) => from !== CLIENTS || request.access?.writes.length === 0);

/** Of its requests and its reads. */
export const statusesOf = (seen: Observation): string =>
  [...answersOf(seen), ...seen.reads].map(({ status }) => status).join();

/** The same, but the chosen keys that expire count as if they stayed. */
export const lasting = (seen: Observation, isChosen = (_effect: Effect): boolean => true): Observation => ({
  ...seen,
  effects: seen.effects.map((effect) => (isChosen(effect) ? { ...effect, isTemporary: false } : effect)),
});

/** The last call of each transaction that is open and has no statement under way. */
export function idleTransactionsIn({ calls }: Observation): LiveCall[] {
  const lastCalls = new Map(
    calls.flatMap((call) => (call.transaction === null ? [] : [[call.transaction, call] as const])),
  );
  return [...lastCalls.values()].filter(
    ({ request, end }) => request.action?.ends === undefined && end !== null,
  );
}

/** Such as a session that a restart has ended. */
export const isTurnedAway = ({ status }: TrialResponse): boolean => [401, 403, 429].includes(status);

/**
 * The calls of a rejected request to data that an accepted one has written. A 429 with such calls comes from a stored quota, which is
 * undone with the trial. A rate limiter in memory makes none.
 */
export function quotaCallsOf({ operation }: TrialResponse, seen: Observation): LiveCall[] {
  if (seen.effects.length === 0) return [];
  const accepted = new Set(answersOf(seen).flatMap((answer) => (answer.isAccepted ? answer.operation : [])));
  const calls = seen.calls.filter(({ from }) => from !== CLIENTS);
  const written = calls.flatMap(({ activity, request }) =>
    accepted.has(activity) ? (request.access?.writes ?? []) : [],
  );
  return calls.filter(
    ({ activity, request: { access } }) =>
      activity === operation &&
      written.some((name) => access?.reads.includes(name) || access?.writes.includes(name)),
  );
}
