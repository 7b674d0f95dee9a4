/** What all steps know of a cluster that is compared with a model. */
import { type Clock, ms } from "@phyxius/clock";
import type { Cache, KeyedOperations } from "../../../../src/index.ts";
import { majorityOf } from "../../../../src/replication/membership/placement.ts";
import type { Draw } from "../../../engine/kernel/draw.ts";
import { must, SPARE_MS } from "../../workload/api/api-call.ts";
import type { Cluster } from "./cluster.ts";
import type { Model, Span } from "./model.ts";
import type { EventName, World } from "./world.ts";

export interface Session {
  readonly world: World;
  readonly cluster: Cluster;
  readonly model: Model;
  /** That of the machine. */
  readonly clock: Clock;
  /** Programs keep the object of a namespace, and it remembers what it has heard. */
  readonly namespaces: Map<Cache, KeyedOperations>;
  /** The kinds of events that have happened. */
  readonly happened: Set<EventName>;
  /** By key and version, the value that was read. A version identifies a write. */
  readonly versions: Map<string, unknown>;
  /** The node that reaches no other. */
  cutOff: string | null;
  sleptMs: number;
  setBackMs: number;
  /** Numbers values and keys that nobody has used before. */
  lastNumber: number;
  /** That of the last holder of the lock. */
  lastToken: number;
  /** What was done last, to say what led to a wrong answer. */
  readonly trail: string[];
}

export const TAGS = ["x", "y"];
const LOOK_MS = 50;
/** Nodes have got over anything by then. */
export const PATIENCE_MS = 8000;

export function nowMs({ clock, sleptMs }: Session): number {
  return clock.now().monoMs + sleptMs;
}

/** The options of a call: none, or its deadline. */
export interface Limit {
  readonly deadlineMs?: number;
}

/** However the call ends, it must do so within its limit. */
export async function timed<Result>(
  session: Session,
  call: () => Promise<Result>,
  { deadlineMs = Infinity }: Limit = {},
): Promise<[Result, Span]> {
  const fromMs = nowMs(session);
  const result = await call().finally(() => {
    const tookMs = nowMs(session) - fromMs;
    must(tookMs <= deadlineMs + SPARE_MS, `a call had ${deadlineMs} ms, and ended after ${tookMs} ms`);
  });
  return [result, { fromMs, untilMs: nowMs(session) }];
}

/** A key or a value that nobody else has. */
export function newName(session: Session, name: string): string {
  return `${++session.lastNumber} ${name}`;
}

export function reachable({ cluster, cutOff }: Session): readonly string[] {
  return cluster.members().filter((node) => node !== cutOff);
}

/** The nodes that are no members. */
export function sparesOf({ world, cluster }: Session): readonly string[] {
  return world.nodes.filter((node) => !cluster.members().includes(node));
}

/** A member that reaches the others. */
export function drawNode(session: Session, draw: Draw): Cache {
  const [nodes, { favourite }] = [reachable(session), session.world];
  const isFavoured = favourite !== null && nodes.includes(favourite) && draw.uniform("favoured") < 0.8;
  return session.cluster.cacheOf(isFavoured ? favourite : draw.pick("node", nodes));
}

/** Where the keys are. */
export function partOf({ world: { namespace }, namespaces }: Session, cache: Cache): KeyedOperations {
  if (namespace === undefined) return cache;
  const part = namespaces.get(cache) ?? cache.namespace(namespace);
  namespaces.set(cache, part);
  return part;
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

/** Checks that no power loss could take away a write that was just confirmed. */
export function requireSafe({ world, cluster }: Session, value: string): void {
  if (world.syncMs === null) return;
  const count = world.nodes.filter((node) => cluster.isSafe(node, JSON.stringify(value))).length;
  const needed = world.policy === "async-primary" ? 1 : majorityOf(world.replication);
  must(count >= needed, `${valueText(value)} was confirmed, and was safe in ${count} journals`);
}

/** Checks what an operation has found of a key. */
export function requireFound({ model }: Session, key: string, found: unknown, span: Span, by: string): void {
  const presence = model.presenceOf(key, span);
  const expected = presence === "absent" ? undefined : model.entryOf(key)?.value;
  if (found === expected || (found === undefined && presence === "either")) return;
  must(false, `${by} found ${valueText(found)} in "${key}", and not ${valueText(expected)}`);
}
