/**
 * The observations of a request that ran with an injected fault. They are the only input of the
 * partial-failure rules.
 */
import { OTHER_ROUTE_HEADER } from "../../backends/store-access.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import { type TrialResponse, answersOf, type Observation } from "../observation.ts";
import type { EffectDiff } from "./effect-diff.ts";
import type { Fault } from "./points.ts";
import type { TrialPair } from "../plan-format.ts";

/** The state observed at one moment, and how it differs from the fault-free control runs. */
export interface Stage {
  readonly seen: Observation;
  readonly diff: EffectDiff;
}

export interface Attempt {
  /** Null if no fault is injected, and the request is instead delivered twice or too early. */
  readonly fault: Fault | null;
  readonly hit: LiveCall | null;
  readonly hitsProvider: boolean;
  readonly identity: TrialPair["identity"];
  readonly isReordered: boolean;
  readonly isAcknowledged: boolean;
  /** Whether a read that works without the fault fails. */
  readonly isUnreadable: boolean;
  /** Whether the request's complete effect is visible through any read. */
  readonly isObservable: boolean;
  readonly first: Stage;
  readonly retry: Stage | null;
  /** How long the system had to settle. */
  readonly waitedMs: number;
  /** Whether the programs were restarted before the reads, because in-memory state hid the stored data. */
  readonly isReadAfterRestart?: boolean;
  /**
   * Whether unfinished work, such as a status of `running`, is still there after the clock skips ahead by a
   * day.
   */
  readonly outlastsDay?: boolean;
  /**
   * Whether the service reports success even without the write that follows the failed call. Measured only if
   * a rule needs it.
   */
  readonly isRestOptional?: boolean;
  /**
   * The fields whose writes can fail while the service still reports success. Measured only if a rule needs
   * them.
   */
  readonly bestEffortFields?: readonly string[];
  /** The tables that the request appends to like a ledger. */
  readonly appendedTables?: readonly string[];
}

export const lastAnswerOf = ({ seen }: Stage): TrialResponse => answersOf(seen).at(-1) as TrialResponse;

export const hasAllTables = ({ missing, extra }: EffectDiff): boolean =>
  missing.every((row) => extra.some(({ table }) => table === row.table));

/**
 * Describes the first call to a route that a provider stub does not implement. Error handling after a fault
 * may make such calls.
 */
export function missingRouteIn({ calls }: Observation): string | undefined {
  const isUnknown = ({ request, answer }: LiveCall): boolean =>
    answer?.status === "404"
      ? answer.summary.includes("there is no route")
      : answer?.headers?.[OTHER_ROUTE_HEADER] !== undefined && request.access?.writes.length === 0;
  const call = calls.find(isUnknown);
  return call && `${call.request.kind} to ${call.to}`;
}

export const firstAnswerOf = ({ first }: Attempt): TrialResponse => first.seen.answers[0] as TrialResponse;
