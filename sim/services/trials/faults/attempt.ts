/** What is known of a request that has met a fault. The rules read nothing else. */
import type { TrialPair } from "../../../campaign/trials/trials.ts";
import { OTHER_ROUTE_HEADER } from "../../backends/store-access.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import { type TrialResponse, answersOf, type Observation } from "../observation.ts";
import type { EffectDiff } from "./effect-diff.ts";
import type { Fault } from "./points.ts";

/** A trial at one moment, compared with its controls. */
export interface Stage {
  readonly seen: Observation;
  readonly diff: EffectDiff;
}

export interface Attempt {
  /** Null for a request that comes twice, or too early, without any fault. */
  readonly fault: Fault | null;
  readonly hit: LiveCall | null;
  readonly hitsProvider: boolean;
  readonly identity: TrialPair["identity"];
  /** A later event has come before an earlier one. */
  readonly isReordered: boolean;
  readonly isAcknowledged: boolean;
  /** Whether a read that works without the fault fails. */
  readonly isUnreadable: boolean;
  /** Whether any read shows the whole effect. */
  readonly isObservable: boolean;
  readonly first: Stage;
  readonly retry: Stage | null;
  /** How long the system had to settle. */
  readonly waitedMs: number;
  /** The programs were restarted before the reads, since their memory hid what was stored. */
  readonly isReadAfterRestart?: boolean;
  /** Its stuck values are still there after a skipped day. */
  readonly outlastsDay?: boolean;
  /** The service itself does without the next step after the fault. Unknown until a rule asks for it. */
  readonly isRestOptional?: boolean;
  /** The fields whose writes can fail while the service still reports success. Unknown until a rule needs them. */
  readonly bestEffortFields?: readonly string[];
  /** The tables that the request writes as it would write a ledger. */
  readonly appendedTables?: readonly string[];
}

export const lastAnswerOf = ({ seen }: Stage): TrialResponse => answersOf(seen).at(-1) as TrialResponse;

export const hasAllTables = ({ missing, extra }: EffectDiff): boolean =>
  missing.every((row) => extra.some(({ table }) => table === row.table));

/** A request that only a fault brings about, and that a stand-in has refused, or has answered without knowing. */
export function missingRouteIn({ calls }: Observation): string | undefined {
  const isUnknown = ({ request, answer }: LiveCall): boolean =>
    answer?.status === "404"
      ? answer.summary.includes("there is no route")
      : answer?.headers?.[OTHER_ROUTE_HEADER] !== undefined && request.access?.writes.length === 0;
  const call = calls.find(isUnknown);
  return call && `${call.request.kind} to ${call.to}`;
}

export const firstAnswerOf = ({ first }: Attempt): TrialResponse => first.seen.answers[0] as TrialResponse;
