/**
 * The data that the built-in checks read from a finished run. Verdicts must not depend on a call's `origin`,
 * which only a replay records. Calls are therefore attributed to the operation that caused their event, which
 * can be wrong if a pool queues requests.
 */
import type { SourceLine } from "../../../engine/contract/call.ts";
import type { Operation } from "../../../engine/contract/history.ts";
import type { RunRecord } from "../../../engine/contract/invariant.ts";
import type { LiveCall } from "../live-call.ts";
import type { Traffic } from "../record-calls.ts";
import type { Observer } from "./observer.ts";

export interface CheckedRun extends Traffic {
  readonly record: RunRecord;
  readonly observer: Observer;
  /** The machines that run the user's code. */
  readonly programs: ReadonlySet<string>;
  readonly serviceOf: (machine: string) => string;
  readonly operationOf: (work: { readonly activity: string }) => Operation | undefined;
  /** When the last fault ended. */
  readonly calmUs: number;
}

export interface CheckFinding {
  /**
   * A one-line description without values or times, so that every run with this defect produces the same
   * summary.
   */
  readonly summary: string;
  readonly details: string;
  readonly advice: string;
  readonly operation: Operation | undefined;
  readonly stack: readonly SourceLine[];
}

/** Work counts as stuck if it makes no progress for this long while no fault is active. */
export const STUCK_US = 3_000_000;

export const isHttp = ({ request: { protocol } }: LiveCall): boolean =>
  protocol === "http" || protocol === "http2" || protocol === "grpc";

/** Whether the caller has received a successful response. */
export const isConfirmed = ({ end, answer }: LiveCall): boolean =>
  end?.fate === "answered" && answer?.isError === false;

export const isSubscription = ({ request }: LiveCall): boolean =>
  /^(?:[ps]?subscribe|listen)\b/i.test(request.kind);

/** Whether the command blocks by design, such as `BLPOP` or a wait for an advisory lock. */
export function isBlocking({ request: { protocol, kind, body = "" } }: LiveCall): boolean {
  if (protocol === "redis") return /^(?:B[LRZ]|WAIT|MONITOR|XREAD.* BLOCK )/i.test(body);
  return /^getMore |\b(?:pg_advisory_\w*lock\w*|get_lock|(?:pg_)?sleep) ?\(/i.test(kind);
}

/** When the machine last booted, or Infinity if it is down. */
export function upSinceUs({ machines }: RunRecord, name: string): number {
  return machines.find(({ machine, isUp }) => machine === name && isUp)?.bootedAtUs ?? Infinity;
}
