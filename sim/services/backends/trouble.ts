/** What goes wrong at an external provider. Its machine never crashes; instead, a share of its requests fails. */
import { setTimeout as wait } from "node:timers/promises";

/** The share of requests that meets each kind, from 0 to 1. They add up to at most 1. */
export interface Trouble {
  /** Refused for now, and nothing is done. */
  readonly busy?: number;
  /** Answered with a server error. Over HTTP the work may be done anyway. */
  readonly broken?: number;
  /** Done, and answered many seconds later. */
  readonly slow?: number;
  /** Done, and the connection breaks instead of an answer. */
  readonly lost?: number;
}

export interface ProviderSettings {
  /** How long an answer takes, 5 to 50 ms by default. */
  readonly delayMs?: readonly [min: number, max: number];
  /** 2 % of each kind by default. If it is given, kinds that it leaves out do not occur. */
  readonly trouble?: Trouble;
}

/** What happens to one request. */
export interface Fate {
  readonly kind: keyof Trouble | "unavailable" | null;
  /** Whether the provider does the work. */
  readonly isDone: boolean;
  readonly delayMs: number;
}

/** The status codes of a protocol. */
export type TroubleCodes = Readonly<Record<"busy" | "broken" | "unavailable", number>>;

export const USUAL_SHARE = 0.02;
const KINDS = ["busy", "broken", "slow", "lost"] as const;
/** Longer than most clients wait. */
const SLOW_MS = [2000, 20_000] as const;

/** What a run says about the requests of one provider. */
export interface TroubleSource {
  /** Whether anything may still go wrong. */
  readonly isTroubled: () => boolean;
  /** True once for each request that a fault makes fail. */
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

/** Waits until the answer is due, and writes any trouble to the trace. */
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
