import { didYouMean } from "../../text/suggest.ts";
import type { DirectAnomaly } from "./anomalies.ts";
import { type Cycle, CYCLE_ANOMALIES, type CycleAnomaly, type Order, ORDERS } from "./cycle.ts";

/** An isolation level, defined by the anomalies that it forbids. */
export interface IsolationLevel {
  readonly name: string;
  /** The least severe cycle that the level forbids. It also forbids all more severe ones. */
  readonly cycle: CycleAnomaly;
  /** The ordering that the level guarantees besides data dependencies. */
  readonly order: Order;
  readonly forbids: readonly DirectAnomaly[];
}

interface Family extends Omit<IsolationLevel, "order"> {
  /** Other names for the level, in lower case and without spaces or dashes. */
  readonly aliases: readonly string[];
}

const UNCOMMITTED: readonly DirectAnomaly[] = ["duplicate-elements"];
const COMMITTED: readonly DirectAnomaly[] = [
  ...UNCOMMITTED,
  "G1a",
  "G1b",
  "dirty-update",
  "incompatible-order",
  "future-read",
  "garbage-read",
];
const STABLE: readonly DirectAnomaly[] = [...COMMITTED, "lost-update"];
const ATOMIC: readonly DirectAnomaly[] = [...COMMITTED, "internal", "fractured-read"];
const ALL: readonly DirectAnomaly[] = [...STABLE, "internal", "fractured-read"];

/**
 * The levels follow Adya (1999), and read atomicity follows Cerone, Bernardi and Gotsman (2015). Without
 * predicate reads, repeatable read and serializability forbid the same anomalies.
 */
const FAMILIES: readonly Family[] = [
  { name: "read-uncommitted", cycle: "G0", forbids: UNCOMMITTED, aliases: ["pl1", "ru"] },
  { name: "read-committed", cycle: "G1c", forbids: COMMITTED, aliases: ["pl2", "rc"] },
  { name: "cursor-stability", cycle: "G1c", forbids: STABLE, aliases: ["plcs", "cs"] },
  { name: "read-atomic", cycle: "G1c", forbids: ATOMIC, aliases: ["readatomicity", "ra"] },
  { name: "consistent-view", cycle: "G-single-item", forbids: ALL, aliases: ["pl2+", "cv"] },
  {
    name: "snapshot-isolation",
    cycle: "G-nonadjacent-item",
    forbids: ALL,
    aliases: ["plsi", "si", "snapshot"],
  },
  { name: "repeatable-read", cycle: "G2-item", forbids: ALL, aliases: ["pl2.99", "rr"] },
  {
    name: "serializable",
    cycle: "G2-item",
    forbids: ALL,
    aliases: [
      "serializability",
      "serialisable",
      "serialisability",
      "pl3",
      "ser",
      "1sr",
      "ssi",
      "serializablesnapshotisolation",
    ],
  },
];

const PREFIXES: Readonly<Record<Order, string>> = {
  none: "",
  process: "strong-session-",
  realtime: "strong-",
};

/** All isolation levels, from the weakest to the strongest. */
export const isolationLevels: readonly IsolationLevel[] = ORDERS.flatMap((order) =>
  FAMILIES.map(({ name, cycle, forbids }) => ({ name: levelName(name, order), cycle, order, forbids })),
);

function levelName(family: string, order: Order): string {
  return order === "realtime" && family === "serializable" ? "strict-serializable" : PREFIXES[order] + family;
}

const OTHER_NAMES: Readonly<Record<string, string>> = {
  linearizable: "strict-serializable",
  linearizability: "strict-serializable",
  plss: "strict-serializable",
  externalconsistency: "strict-serializable",
};

/** The default expected level, which is to transactions what linearizability is to single objects. */
export const strictSerializable = isolationLevels.at(-1) as IsolationLevel;

/**
 * Looks up a level by any common spelling, such as `SERIALIZABLE`, `Read Committed`, `strong session SI` or
 * `PL-3`.
 */
export function levelNamed(text: string): IsolationLevel | undefined {
  const plain = text.toLowerCase().replaceAll(/[\s_-]/g, "");
  const [, prefix = "", rest = ""] = /^(strongsession|session|strong|strict)?(.*)$/.exec(plain) ?? [];
  const order: Order = prefix === "" ? "none" : prefix.endsWith("session") ? "process" : "realtime";
  const family = FAMILIES.find(
    ({ name, aliases }) => name.replaceAll("-", "") === rest || aliases.includes(rest),
  );
  const name = family === undefined ? OTHER_NAMES[plain] : levelName(family.name, order);
  return isolationLevels.find((level) => level.name === name);
}

export function whyNoLevel(name: string): string {
  const names = FAMILIES.map((family) => family.name);
  const known = [...names, levelName("serializable", "realtime")];
  return (
    `expected an isolation level (${known.join(", ")}; or one of them with strong- or strong-session- before it), ` +
    `got ${JSON.stringify(name)}${didYouMean(name, known)}`
  );
}

export function forbidsCycle(
  { cycle, order }: IsolationLevel,
  found: Pick<Cycle, "anomaly" | "order">,
): boolean {
  return (
    CYCLE_ANOMALIES.indexOf(found.anomaly) <= CYCLE_ANOMALIES.indexOf(cycle) &&
    ORDERS.indexOf(found.order) <= ORDERS.indexOf(order)
  );
}

/** Whether `level` forbids every anomaly that `other` forbids. */
function isAsStrong(level: IsolationLevel, other: IsolationLevel): boolean {
  return (
    forbidsCycle(level, { anomaly: other.cycle, order: other.order }) &&
    other.forbids.every((anomaly) => level.forbids.includes(anomaly))
  );
}

/** Filters level names down to those that no other level in the list implies. */
export function strongest(names: readonly string[]): string[] {
  return outermost(names, (level, other) => isAsStrong(other, level));
}

/** Filters level names down to those that imply no other level in the list. */
export function weakest(names: readonly string[]): string[] {
  return outermost(names, isAsStrong);
}

/**
 * Keeps only the strongest or only the weakest of the named levels, depending on the comparison `isBeyond`.
 * Of two equivalent levels, the later one is kept.
 */
function outermost(
  names: readonly string[],
  isBeyond: (level: IsolationLevel, other: IsolationLevel) => boolean,
): string[] {
  const levels = isolationLevels.filter(({ name }) => names.includes(name));
  return levels
    .filter((level, place) =>
      levels.every(
        (other, otherPlace) =>
          other === level || !isBeyond(level, other) || (isBeyond(other, level) && place > otherPlace),
      ),
    )
    .map(({ name }) => name);
}
