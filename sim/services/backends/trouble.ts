/**
 * Injects failures into mock third-party services. Their machines never crash; instead, a fraction of
 * requests fails.
 */
import { setTimeout as wait } from "node:timers/promises";

/** The fraction of requests (0 to 1) that suffer each kind of failure. The sum must be at most 1. */
export interface Trouble {
  /** The request is rejected as "try again later", and has no effect. */
  readonly busy?: number;
  /** The request gets a server error. Over HTTP, it may have taken effect anyway. */
  readonly broken?: number;
  /** The request takes effect, but the response comes many seconds later. */
  readonly slow?: number;
  /** The request takes effect, but the connection breaks before the response. */
  readonly lost?: number;
}

export interface ProviderSettings {
  /** The response time range. Default: 5 to 50 ms. */
  readonly delayMs?: readonly [min: number, max: number];
  /** Failure rates. Default: 2% for each kind. If this is set, the kinds that it omits never happen. */
  readonly trouble?: Trouble;
}

/** The randomly chosen outcome of one request: its failure, if any, and its delay. */
export interface Fate {
  readonly kind: keyof Trouble | "unavailable" | null;
  /** Whether the request takes effect. */
  readonly isDone: boolean;
  readonly delayMs: number;
}

/** The status code that a protocol uses for each kind of failure. */
export type TroubleCodes = Readonly<Record<"busy" | "broken" | "unavailable", number>>;

export const USUAL_SHARE = 0.02;
const KINDS = ["busy", "broken", "slow", "lost"] as const;
/** The delay range of a slow response, chosen to exceed most clients' timeouts. */
const SLOW_MS = [2000, 20_000] as const;

/** Lets a run control when a mock service's requests fail. */
export interface TroubleSource {
  /** Whether random failures are still enabled at this point in the run. */
  readonly isTroubled: () => boolean;
  /**
   * Returns true if an injected fault requires the next request to be rejected, and consumes that rejection.
   */
  readonly takeRefusal?: (() => boolean) | undefined;
}

export function drawFate({ delayMs = [5, 50], trouble }: ProviderSettings, source: TroubleSource): Fate {
  if (source.takeRefusal?.() === true) return { kind: "unavailable", delayMs: delayMs[0], isDone: false };
  let left = source.isTroubled() ? Math.random() : Infinity;
  const kind = KINDS.find((each) => (left -= trouble ? (trouble[each] ?? 0) : USUAL_SHARE) < 0) ?? null;
  const [minMs, maxMs] = kind === "slow" ? SLOW_MS : delayMs;
  return {
    kind,
    delayMs: minMs + Math.random() * (maxMs - minMs),
    isDone: kind !== "busy" && (kind !== "broken" || Math.random() >= 0.5),
  };
}

/** Waits until the response is due, and logs any injected failure to the trace. */
export async function awaitFate(request: string, fate: Fate, codes: TroubleCodes): Promise<void> {
  await wait(fate.delayMs);
  if (fate.kind === null) return;
  const end = {
    busy: `refused with ${codes.busy}`,
    unavailable: `refused with ${codes.unavailable}`,
    broken: `answered with ${codes.broken}`,
    slow: "answered late",
    lost: "the answer is lost",
  }[fate.kind];
  process.stdout.write(`${request} is ${fate.isDone ? "" : "not "}done, and ${end}\n`);
}
