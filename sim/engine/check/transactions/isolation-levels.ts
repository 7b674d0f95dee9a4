import { didYouMean } from "../../text/suggest.ts";
import type { DirectAnomaly } from "./anomalies.ts";
import { type Cycle, CYCLE_ANOMALIES, type CycleAnomaly, type Order, ORDERS } from "./cycle.ts";

/** An isolation level, by what it forbids. */
export interface IsolationLevel {
  readonly name: string;
  /** The mildest cycles that it forbids; it forbids all that are worse, too. */
  readonly cycle: CycleAnomaly;
  /** The order that it keeps besides that of the dependencies. */
  readonly order: Order;
  readonly forbids: readonly DirectAnomaly[];
}

interface Family extends Omit<IsolationLevel, "order"> {
  /** What else people call it, in small letters and without spaces and dashes. */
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
 * After Adya (1999), with read atomicity as Cerone, Bernardi and Gotsman (2015) have it. Nothing here is read by a
 * predicate, so that repeatable read and serializability forbid the same.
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

/** From the weakest to the strongest. */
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

/** What is expected unless somebody says otherwise: for transactions it is what linearizability is for one object. */
export const strictSerializable = isolationLevels.at(-1) as IsolationLevel;

/** The level that somebody means: `SERIALIZABLE`, `Read Committed`, `strong session SI`, `PL-3`. */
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

/** What to say of a name that no level has. */
export function whyNoLevel(name: string): string {
  const names = FAMILIES.map((family) => family.name);
  const known = [...names, levelName("serializable", "realtime")];
  return (
    `expected an isolation level (${known.join(", ")}; or one of them with strong- or strong-session- before it), ` +
    `got ${JSON.stringify(name)}${didYouMean(name, known)}`
  );
}

/** Whether a level forbids a cycle. */
export function forbidsCycle(
  { cycle, order }: IsolationLevel,
  found: Pick<Cycle, "anomaly" | "order">,
): boolean {
  return (
    CYCLE_ANOMALIES.indexOf(found.anomaly) <= CYCLE_ANOMALIES.indexOf(cycle) &&
    ORDERS.indexOf(found.order) <= ORDERS.indexOf(order)
  );
}

/** Whether one level forbids all that another does. */
function isAsStrong(level: IsolationLevel, other: IsolationLevel): boolean {
  return (
    forbidsCycle(level, { anomaly: other.cycle, order: other.order }) &&
    other.forbids.every((anomaly) => level.forbids.includes(anomaly))
  );
}

/** The names of the levels that no other one of them implies. */
export function strongest(names: readonly string[]): string[] {
  return outermost(names, (level, other) => isAsStrong(other, level));
}

/** The names of the levels that imply no other one of them. */
export function weakest(names: readonly string[]): string[] {
  return outermost(names, isAsStrong);
}

/** Where two levels forbid the same, the later one of them stands for both. */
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
