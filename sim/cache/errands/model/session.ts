/** What all steps know of a cluster that is compared with a model. */
import { type Clock, ms } from "@phyxius/clock";
import type { Cache, KeyedOperations } from "../../../../src/index.ts";
import type { Draw } from "../../../kernel/draw.ts";
import { must } from "../errand.ts";
import type { Cluster } from "./cluster.ts";
import type { Model, Span } from "./model.ts";
import type { EventName, World } from "./world.ts";

export interface Session {
  readonly world: World;
  readonly cluster: Cluster;
  readonly model: Model;
  /** That of the machine. */
  readonly clock: Clock;
  /** The kinds of events that have happened. */
  readonly happened: Set<EventName>;
  /** The node that reaches no other. */
  cutOff: string | null;
  sleptMs: number;
  /** What was done last, to say what led to a wrong answer. */
  readonly trail: string[];
}

export const TAG = "tag";
const LOOK_MS = 50;
/** Nodes have got over anything by then. */
const PATIENCE_MS = 8000;

export function nowMs({ clock, sleptMs }: Session): number {
  return clock.now().monoMs + sleptMs;
}

export async function timed<Result>(session: Session, call: () => Promise<Result>): Promise<[Result, Span]> {
  const fromMs = nowMs(session);
  const result = await call();
  return [result, { fromMs, untilMs: nowMs(session) }];
}

/** A member that reaches the others. */
export function drawNode({ cluster, cutOff }: Session, draw: Draw): Cache {
  const reachable = cluster.members().filter((node) => node !== cutOff);
  return cluster.cacheOf(draw.pick("node", reachable));
}

/** Where the keys are. */
export function partOf({ world: { namespace } }: Session, cache: Cache): KeyedOperations {
  return namespace === undefined ? cache : cache.namespace(namespace);
}

/** @param problemNow says what is not yet as it must be in the end, or null */
export async function eventually({ clock }: Session, problemNow: () => string | null): Promise<void> {
  for (let waitedMs = 0; ; waitedMs += LOOK_MS) {
    const problem = problemNow();
    if (problem === null) return;
    must(waitedMs < PATIENCE_MS, `after ${waitedMs} ms without a fault, ${problem}`);
    await clock.sleep(ms(LOOK_MS));
  }
}

/** Values begin with what tells them apart. */
export function valueText(value: unknown): string {
  return typeof value === "string" ? `"${value.replace(/\.+$/, "")}"` : "nothing";
}

/** Checks what an operation has found of a key. */
export function requireFound({ model }: Session, key: string, found: unknown, span: Span, by: string): void {
  const presence = model.presenceOf(key, span);
  const expected = presence === "absent" ? undefined : model.entryOf(key)?.value;
  if (found === expected || (found === undefined && presence === "either")) return;
  must(false, `${by} found ${valueText(found)} in "${key}", and not ${valueText(expected)}`);
}
