/**
 * What a node makes of its options: those that a program gives, and the documented defaults of all others.
 */
import { isDeepStrictEqual } from "node:util";
import { DEFAULT_LIMITS, DEFAULT_TIMING, type Member, slowestRate } from "../../../src/index.ts";
import { DEFAULT_HEALTH } from "../../../src/base/observe/node-health.ts";
import type { Timing } from "../../../src/base/options.ts";
import type { ResolvedOptions } from "../../../src/node/resolve-options.ts";
import type { CacheSetup } from "../../../src/node/setup.ts";

const USUAL = {
  replication: 3,
  ttlMode: "absolute",
  clockSkewMs: 0,
  clockDriftPpm: 1000,
  defaultTtlMs: 300_000,
  ttlJitter: 0,
  eviction: "refuse",
} as const satisfies CacheSetup;
const USUAL_NEAR = { staleMsMax: 1000, recordsMax: 10_000 };
const DRAWS = 8;

/**
 * Returns what the node has got wrong, or null.
 *
 * @param everybody the node, and all that its transport knows
 */
export function misunderstood(
  setup: CacheSetup,
  resolved: ResolvedOptions,
  everybody: readonly string[],
): string | null {
  const { limits, health, nearCopies, start, incarnation = resolved.incarnation } = setup;
  const members = membersOf(setup, everybody);
  const allLimits = { ...DEFAULT_LIMITS, ...limits };
  const given = Object.entries(setup).filter(([name]) => name in USUAL);
  const expected: Readonly<Record<string, unknown>> = {
    ...USUAL,
    replication: Math.min(USUAL.replication, members.length),
    defaultTtlMs: Math.min(USUAL.defaultTtlMs, allLimits.ttlMsMax),
    ...Object.fromEntries(given),
    configuration: { epoch: 1, members, previous: null },
    incarnation,
    limits: allLimits,
    health: { ...DEFAULT_HEALTH, ...health },
    timing: timingOf(setup),
    nearCopies: nearCopies === undefined ? null : { ...USUAL_NEAR, ...nearCopies },
    // By default it asks the others whether it has been there before.
    mustCatchUp: start !== "new",
    hasForgotten: start === "rejoin",
    ownsJournal: true,
  };
  const made: Readonly<Record<string, unknown>> = { ...resolved };
  const wrong = Object.keys(expected).find((name) => !isDeepStrictEqual(made[name], expected[name]));
  if (wrong !== undefined) {
    return `${wrong} is ${JSON.stringify(made[wrong])}, and not ${JSON.stringify(expected[wrong])}`;
  }
  const draws = new Set(Array.from({ length: DRAWS }, resolved.random));
  const areRandom = draws.size > 1 && [...draws].every((draw) => draw >= 0 && draw < 1);
  return areRandom ? null : `its random numbers are ${[...draws].join(", ")}`;
}

/** In the order of their names. */
function membersOf({ members }: CacheSetup, everybody: readonly string[]): readonly Member[] {
  const listed = Array.isArray(members) ? (members as readonly (string | Member)[]) : everybody;
  const whole = listed.map((member) => (typeof member === "string" ? { id: member, zone: null } : member));
  return whole.toSorted((a, b) => (a.id < b.id ? -1 : 1));
}

/**
 * Clocks that are wrong neither shorten the time for which deletions are remembered, nor make a stamp come
 * too early.
 */
function timingOf({ timing, ttlMode, clockSkewMs = 0, clockDriftPpm }: CacheSetup): Timing {
  const given = { ...DEFAULT_TIMING, ...timing };
  const isRelative = ttlMode === "relative";
  return {
    ...given,
    graceMs: isRelative ? Math.ceil(given.graceMs / slowestRate(clockDriftPpm)) : given.graceMs + clockSkewMs,
    stampAheadMs: given.stampAheadMs + clockSkewMs,
  };
}
