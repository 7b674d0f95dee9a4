/**
 * Draws a whole cluster, uses it, disturbs it, and compares every answer with a model. Other errands try one feature each. Here
 * features meet in any combination, and as one program makes all calls, it knows exactly what each of them must return.
 */
import { type Clock, ms } from "@phyxius/clock";
import { type Cache, createCache, type KeyChange } from "../../../../src/index.ts";
import { messageOf } from "../../../../src/errors.ts";
import type { CacheSetup } from "../../../../src/setup.ts";
import { createDraw, type Draw } from "../../../kernel/draw.ts";
import { mixString } from "../../../kernel/mix.ts";
import { createPick, type Errand, must } from "../errand.ts";
import { leftOver, unhealthy, unread, unrepaired } from "./at-rest.ts";
import { startCluster } from "./cluster.ts";
import { disturb, recover } from "./events.ts";
import { createModel } from "./model.ts";
import { getAll, getCutOff, listAll, setAll, TTLS_MS, useKeys } from "./operations.ts";
import { drawNode, eventually, type Session } from "./session.ts";
import { drawWorld, STALE_MS, type World, worldText } from "./world.ts";

export const STEPS = 40;
const PARTS = 1000;
const KINDS = [
  "use",
  "use",
  "use",
  "use",
  "setAll",
  "getAll",
  "getCutOff",
  "list",
  "wait",
  "disturb",
  "disturb",
] as const;
const WAITS_MS = [30, 200, 1300];
/** After these, a follower may hear that everything has changed, in place of what has. */
const HIDING = ["cut", "restart", "move"] as const;
/** A follower has heard of a change by then. */
const TOLD_MS = 30;
const LAST_TTL_MS = 100;
/** How many steps the message of a wrong answer names. */
const SHOWN = 12;

export interface Comparison {
  readonly policy: string;
  readonly clock: Clock;
  /** Decides everything. */
  readonly id: string;
  /** Default: the cache as it is. */
  readonly start?: (setup: CacheSetup) => Cache;
}

/** No comparison takes longer. */
const NEEDED_MS = 60_000;
/** The model knows what these promise, and which faults they bear. */
const POLICIES = ["abd", "quorum", "async-primary", "paxos"];

export function suitsModel(
  { policy, isUndisturbed }: Pick<Errand, "policy" | "isUndisturbed">,
  deadlineMs: number,
): boolean {
  return isUndisturbed && deadlineMs >= NEEDED_MS && POLICIES.some((known) => known === policy);
}

/** The machine must not stand still meanwhile. @throws Error if an answer is wrong, or an operation fails */
export async function compareWithModel({
  policy,
  clock,
  id,
  start = createCache,
}: Comparison): Promise<void> {
  const draw = createDraw(mixString(0, id));
  const world = drawWorld(policy, draw.at("world"));
  const pick = createPick(id);
  const random = (): number => pick(PARTS) / PARTS;
  const cluster = startCluster(world, { clock, random, createCache: start });
  const model = createModel((ttlMs) => earlyMs(world, ttlMs));
  const session: Session = {
    world,
    cluster,
    model,
    clock,
    happened: new Set(),
    cutOff: null,
    sleptMs: 0,
    trail: [],
  };
  try {
    await takeSteps(session, draw.at("step"));
    await comeToRest(session, draw.at("rest"));
  } catch (error) {
    const where = `in a cluster of ${worldText(world)}, after: ${session.trail.slice(-SHOWN).join("; ")}`;
    throw new Error(`${messageOf(error)}, ${where}`, { cause: error });
  } finally {
    await cluster.stop();
  }
}

/** Each transfer takes its time and four thousandths off a relative time to live, and a record may move often. */
function earlyMs({ isRelative, latencyMs }: World, ttlMs: number): number {
  const transfers = 10;
  return isRelative ? transfers * (latencyMs + 1 + 0.004 * ttlMs) : 0;
}

async function takeSteps(session: Session, draws: Draw): Promise<void> {
  const { world, cluster, clock, happened } = session;
  const heard: (KeyChange | null)[] = [];
  const first = cluster.cacheOf(world.nodes[0] as string);
  const stopFollowing = await first.followChanges((change) => void heard.push(change));
  for (let step = 1; step <= STEPS; step++) {
    heard.length = 0;
    const changed = await takeStep(session, draws.at(step), step);
    await clock.sleep(ms(world.hasNear ? STALE_MS + 1 : TOLD_MS));
    if (changed.length === 0 || HIDING.some((name) => happened.has(name))) continue;
    must(!heard.includes(null), "nothing was wrong, and a follower heard that everything may have changed");
    const untold = changed.find((key) => !heard.some((change) => change?.key === key));
    must(untold === undefined, `"${untold}" had changed, and a follower did not hear of it`);
  }
  stopFollowing();
}

/** Resolves with the keys that have changed. */
async function takeStep(session: Session, draw: Draw, step: number): Promise<readonly string[]> {
  const kind = draw.pick("kind", KINDS);
  if (kind === "use") return useKeys(session, draw, step);
  if (kind === "setAll") return setAll(session, drawNode(session, draw), step, draw.pick("ttl", TTLS_MS));
  if (kind === "getAll") await getAll(session, drawNode(session, draw));
  else if (kind === "getCutOff") await getCutOff(session, draw);
  else if (kind === "list") await listAll(session, draw);
  else if (kind === "disturb") await disturb(session, draw, step);
  else await session.clock.sleep(ms(draw.pick("wait", WAITS_MS)));
  return [];
}

async function comeToRest(session: Session, draw: Draw): Promise<void> {
  const { cluster } = session;
  session.trail.push("rest");
  await recover(session);
  await eventually(session, () => unhealthy(session) ?? unrepaired(session));
  for (const node of cluster.members()) await getAll(session, cluster.cacheOf(node));
  await setAll(session, drawNode(session, draw), STEPS + 1, LAST_TTL_MS);
  await eventually(session, () => leftOver(session));
  const problem = unread(session);
  must(problem === null, problem ?? "");
}
