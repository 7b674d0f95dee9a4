/** Nodes that start with an empty memory while others keep silent: when they go on without them, and what happens when those return. */
import { createControlledClock } from "@phyxius/clock";
import { NO_HOOKS } from "../../../../src/hooks.ts";
import { type Cache, createCache, createInMemoryNetwork } from "../../../../src/index.ts";
import type { Pick } from "../drawn-messages.ts";
import { POLICIES, START_MS } from "./timed-cluster.ts";
import { STEP_MS, timeUntil } from "./time-until.ts";

const NODES = ["n1", "n2", "n3"];
/** The docs say "half a second", and "3 s" after a restart. Nodes notice the end of a wait when they next ask. */
const FIRST = { fromMs: 450, untilMs: 900 };
const RESTARTED = { fromMs: 3000, untilMs: 4000 };
const RETURN_MS = 4000;

const votes = (cache: Cache): boolean => cache.getStateSnapshot().catchUp.isDone;
const holds = (cache: Cache): boolean =>
  [...cache.getStateSnapshot().records.values()].some(({ value }) => value !== null);
const lifeOf = (cache: Cache): number => cache.getStateSnapshot().incarnations.get(cache.self) ?? 1;

/** Returns what is wrong, or null. */
export async function checkSilentNodes(pick: Pick): Promise<string | null> {
  const clock = createControlledClock({ initialTime: START_MS });
  const network = createInMemoryNetwork({ nodes: NODES });
  const policy = POLICIES[pick(POLICIES.length)];
  const left = [...NODES];
  const [a = "", b = "", c = ""] = [3, 2, 1].flatMap((count) => left.splice(pick(count), 1));
  const started: Cache[] = [];
  const declarers: string[] = [];
  let onDeclared = (): void => {};

  function start(node: string): Cache {
    clock.advanceBy(1);
    const sometimes = (what: string): void => {
      if (what === "declared-over" && declarers.push(node) === 1) onDeclared();
    };
    // This network knows how often a node has started, and a real one does not.
    const transport = { ...network.join(node), starts: undefined };
    const cache = createCache({
      transport,
      clock,
      policy,
      random: () => pick(1000) / 1000,
      hooks: { ...NO_HOOKS, sometimes },
    });
    void started.findLast(({ self }) => self === node)?.stop();
    started.push(cache);
    return cache;
  }
  const until = (limitMs: number, isTrue = (): boolean => false): Promise<number> =>
    timeUntil(clock, limitMs, isTrue);

  async function write(...owners: readonly [Cache, ...Cache[]]): Promise<boolean> {
    owners[0].set("k", "v", 60_000).catch(() => {});
    return (await until(RETURN_MS, () => owners.every((cache) => votes(cache) && holds(cache)))) < Infinity;
  }

  /** Two of three are empty, and go on without the third. That one drops what it held. */
  async function goOnWithout(): Promise<string | null> {
    const silent = start(c);
    if (pick(2) === 0 && !(await write(start(a), start(b), silent))) return "three new nodes did not begin";
    network.cut([c], [a, b]);
    for (const node of [a, b]) network.leave(node);
    const [first, second] = [start(a), start(b)];
    const hasRestarted = pick(2) === 0;
    if (hasRestarted) await until(2 * STEP_MS);
    const both = [first, hasRestarted ? start(b) : second];
    const { fromMs, untilMs } = hasRestarted ? RESTARTED : FIRST;
    const firstMs = await until(untilMs, () => both.some(votes));
    const which = `two empty nodes, of which ${hasRestarted ? "one" : "none"} had restarted,`;
    if (firstMs < fromMs || firstMs > untilMs) return `${which} waited ${firstMs} ms for a silent one`;
    const life = lifeOf(silent);
    network.heal();
    const tookMs = await until(RETURN_MS, () => lifeOf(silent) > life && [silent, ...both].every(votes));
    if (tookMs === Infinity)
      return `${which} went on without a silent one, and that one did not begin another life`;
    return [silent, ...both].some(holds)
      ? "a node that the others had declared over brought a value back"
      : null;
  }

  /** An empty node waits as long as the one that answers has kept its memory, or nobody answers. */
  async function waitForSilent(): Promise<string | null> {
    const [kept, silent] = [start(b), start(c)];
    if (!(await write(start(a), kept, silent))) return "three new nodes did not begin";
    network.cut([a], pick(3) === 0 ? [b, c] : [c]);
    const back = start(a);
    const tookMs = await until(RESTARTED.untilMs, () => votes(back) || declarers.length > 0);
    if (tookMs < Infinity)
      return `an empty node gave up on a silent one after ${tookMs} ms, though not all others were empty`;
    network.heal();
    await until(RETURN_MS, () => votes(back));
    return [back, kept, silent].every((cache) => votes(cache) && holds(cache))
      ? null
      : "a node that had waited for a silent one did not catch up";
  }

  /** A node declares a silent one over, and nobody hears that. Then the two others declare it over, and their word counts. */
  async function takeBack(): Promise<string | null> {
    const isMet = pick(2) === 0;
    network.cut([c], isMet ? [b] : [a, b]);
    network.cut([a], [b]);
    const [first, third, second] = [start(a), start(c), start(b)];
    await until(0);
    network.heal();
    network.cut([c], [a, b]);
    onDeclared = () => {
      network.heal();
      network.cut(declarers, NODES);
    };
    await until(RESTARTED.untilMs, () => declarers.length > 0);
    const [gone, other] = declarers[0] === a ? [first, second] : [second, first];
    await until(RESTARTED.untilMs, () => votes(other) && votes(third));
    // If both have declared it over at once, the silent one has heard of that.
    const isUnheard = lifeOf(gone) < (third.getStateSnapshot().incarnations.get(gone.self) ?? 1);
    if (!isUnheard || !(await write(other, third))) return null;
    const [life, ended] = [lifeOf(third), lifeOf(gone)];
    network.heal();
    const tookMs = await until(RETURN_MS, () => lifeOf(gone) > ended && votes(gone) && holds(gone));
    await until(FIRST.untilMs);
    const which = `a node that had declared ${isMet ? "a silent" : "a never met"} one over, and was declared over itself,`;
    if (lifeOf(third) !== life || !holds(third)) return `${which} did not take its word back`;
    return tookMs === Infinity ? `${which} did not catch up` : null;
  }

  try {
    const stories = [goOnWithout, waitForSilent, takeBack];
    const problem = await (stories[pick(stories.length)] as typeof takeBack)();
    return problem === null ? null : `under ${policy}, ${problem}`;
  } finally {
    await Promise.all(started.map((cache) => cache.stop()));
  }
}
