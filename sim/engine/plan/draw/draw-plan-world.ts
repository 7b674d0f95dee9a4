import type { Draw } from "../../kernel/draw.ts";
import { fewestMembers, membersAtFirst } from "../../contract/members.ts";
import type { SmallWorld } from "../../contract/system.ts";
import { PLACE_FIELDS } from "../../world/faults/fault-places.ts";
import { faultKind } from "../../world/faults/index.ts";
import { type Range, wholeMicros } from "../../world/quantities/quantity-text.ts";
import { checkMembersStay } from "../load/load-changes-check.ts";
import { namesFrom } from "../scenario/scenario-names.ts";
import { minorityOf, type Scenario } from "../scenario/scenario.ts";

/**
 * The probability that a setting keeps its default instead of being drawn. Some bugs need a tiny page size,
 * for example, and others a large one.
 */
const USUAL_SHARE = 0.5;
const OPERATION_SHARE = 0.5;
const FIXED_SHARE = 0.6;
/**
 * Among seeds without membership changes, the fraction that may have fewer machines than the replication
 * factor. Tiny clusters take special code paths.
 */
const FEW_SHARE = 0.15;
/**
 * Among seeds without membership changes, the fraction with a single machine. Such runs are cheap, and their
 * clock may be set back by any amount.
 */
const ALONE_SHARE = 0.2;
/** The largest factor by which a seed multiplies an operation's weight in the scenario's mix. */
const WEIGHT_FACTOR_MAX = 6;
/**
 * The range of median latencies, in milliseconds. A slow network delivers responses from earlier
 * incarnations, and reorders messages widely.
 */
const MEDIAN_RANGE = { min: 1, max: 15 };
const TAIL_FACTOR_MAX = 20;
const SLOWEST_MS = 50;
const REPLICATION_MAX = 5;
/** The fraction of seeds in which most rounds of operations follow each other without a pause. */
const HASTY_SHARE = 0.4;
/**
 * The fraction of seeds with all clients on one or two machines. A machine may then serve one request with
 * the result of another.
 */
const CROWDED_SHARE = 0.3;
/**
 * The fraction of seeds in which spare machines have clients too. Their reads check the data that a spare
 * takes over when it joins.
 */
const SPARES_SHARE = 0.5;
/** The fraction of seeds with two or three zones, each of which must hold a replica of every key. */
const ZONES_SHARE = 0.3;
const ZONES_MAX = 3;
/** The fraction of seeds without faults, in which no operation may fail. */
const QUIET_SHARE = 0.15;
/** The fraction of seeds that use relative TTLs on monotonic clocks, if the system supports them. */
const RELATIVE_SHARE = 0.25;
/**
 * The fraction of seeds with realistic machine names. The same fraction, drawn independently, has realistic
 * key names.
 */
const NAMES_SHARE = 0.4;
/**
 * The possible numbers of keys, with their weights. Large numbers are rare, because their final reads take
 * long.
 */
const KEY_COUNTS = [
  { keys: 1, weight: 4 },
  { keys: 2, weight: 4 },
  { keys: 20, weight: 3 },
  { keys: 200, weight: 0.3 },
] as const;
const USUAL_WEIGHT = 4;

/**
 * Draws one seed's "small world": a variant of the scenario with extreme limits and intervals, and its own
 * replication factor and number of keys. Timings and thresholds that the scenario sets are kept. FoundationDB
 * randomizes its configuration in the same way (Zhou et al., SIGMOD 2021).
 *
 * @param suits whether the subject supports a replication factor. If not, the scenario's machines and
 * replication are kept
 */
export function smallWorldOf(
  given: Scenario,
  ranges: SmallWorld = { timing: {}, thresholds: {} },
  draw: Draw,
  suits: (replication: number) => boolean = () => true,
): Scenario {
  const { timing, hasRelativeTtl = false, names } = ranges;
  const fewer = withFewerMachines(given, draw.at("machines"));
  const copies = drawReplication(fewer, draw);
  const [scenario, replication] =
    suits(copies) && keepsEnoughMembers(fewer, copies, fewer.changes)
      ? [fewer, copies]
      : [given, given.cluster.replication];
  const { cluster, budget, workload } = scenario;
  const forgetting = Math.min(budget.forgetting, minorityOf(replication));
  // Relative TTLs need in-memory durability, because a restarted machine cannot tell how long it was down.
  const isRelative =
    hasRelativeTtl && cluster.durability === "memory" && draw.uniform("relative") < RELATIVE_SHARE;
  const isQuiet = draw.uniform("quiet") < QUIET_SHARE;
  const { changes } = scenario;
  // Keep only the first few membership changes, because a later change can hide the bugs of an earlier one.
  const first = changes.slice(0, draw.int("changes", Math.min(1, changes.length), changes.length));
  const named = (label: string, others: readonly string[] = []): readonly string[] =>
    draw.at("names").uniform(label) < NAMES_SHARE ? others : [];
  const drawn = workload.trace === undefined ? drawWorkload(workload, draw) : workload;
  const world: Scenario = {
    ...scenario,
    changes: keepsEnoughMembers(scenario, replication, first) ? first : changes,
    faults: isQuiet ? [] : scenario.faults,
    cluster: {
      ...cluster,
      replication,
      ...(cluster.zones === undefined && drawZones(cluster.machines, draw.at("zones"))),
      ...(isRelative && { ttlMode: "relative" }),
    },
    budget: { ...budget, forgetting },
    network: drawNetwork(scenario.network, draw.at("network")),
    workload: { ...drawn, keys: withKeyNames(drawn.keys, named("keys", names?.keys)) },
    timing: { ...drawSettings(timing, draw.at("timing")), ...scenario.timing },
    thresholds: {
      ...drawSettings(thresholdsFor(scenario, ranges), draw.at("threshold")),
      ...scenario.thresholds,
    },
  };
  return withMachineNames(world, named("machines", names?.machines));
}

/** With discovery, a removed machine is destroyed, and a renamed one never returns under its old name. */
function thresholdsFor(
  { cluster, changes, faults }: Scenario,
  { thresholds, needAllMembers = [] }: SmallWorld,
): SmallWorld["thresholds"] {
  const losesMember =
    cluster.discovery === true &&
    (changes.some(({ remove = [] }) => remove.length > 0) || faults.some(({ kind }) => kind === "new-name"));
  if (!losesMember) return thresholds;
  return Object.fromEntries(Object.entries(thresholds).filter(([name]) => !needAllMembers.includes(name)));
}

/**
 * Whether the changes leave enough members at this replication factor. This matters with discovery, where
 * removed machines are destroyed.
 */
function keepsEnoughMembers(scenario: Scenario, replication: number, changes: Scenario["changes"]): boolean {
  const cluster = { ...scenario.cluster, replication };
  return cluster.discovery !== true || checkMembersStay(cluster, changes).length === 0;
}

/**
 * For most seeds, drops the membership changes and shrinks the cluster, possibly until every machine holds
 * every key. Does nothing if the scenario names particular machines.
 */
function withFewerMachines(scenario: Scenario, draw: Draw): Scenario {
  const { cluster, network, faults } = scenario;
  const isNamed =
    cluster.zones !== undefined ||
    (network.links ?? []).length > 0 ||
    faults.some((fault) => PLACE_FIELDS.some((field) => fault[field] !== undefined));
  if (isNamed || draw.uniform("fixed") >= FIXED_SHARE) return scenario;
  const members = membersAtFirst(scenario);
  const least = draw.uniform("few") < FEW_SHARE ? 1 : Math.min(cluster.replication, members.length);
  const count = draw.uniform("alone") < ALONE_SHARE ? 1 : draw.int("count", least, members.length);
  const smaller = {
    ...scenario,
    cluster: { ...cluster, machines: members.slice(0, count), spares: [] },
    faults: faults.filter(({ kind }) => (faultKind(kind)?.machinesMin ?? 1) <= count),
    changes: [],
  };
  return count === 1 ? singleMachineWorldOf(smaller) : smaller;
}

/**
 * Adapts a single-machine scenario to test expiry under clock faults, which is about all that can go wrong
 * there. Detours (forced rare code paths) are off: they would slow writes down, and a write in progress
 * during a backward clock step keeps its old expiry time.
 */
function singleMachineWorldOf(scenario: Scenario): Scenario {
  const { workload, detours } = scenario;
  const ttl = workload.ttl && { ...workload.ttl, share: 1 };
  return { ...scenario, workload: { ...workload, ttl }, swarm: false, detours: { ...detours, share: 0 } };
}

/** Draws a replication factor that never exceeds the number of members. */
function drawReplication(scenario: Scenario, draw: Draw): number {
  const fewest = fewestMembers(scenario);
  if (draw.uniform("usual") < USUAL_SHARE) return Math.min(scenario.cluster.replication, fewest);
  return draw.int("replication", 1, Math.min(REPLICATION_MAX, fewest));
}

function drawZones(machines: readonly string[], draw: Draw): Pick<Scenario["cluster"], "zones"> {
  if (draw.uniform("share") >= ZONES_SHARE) return {};
  const count = draw.int("count", 2, ZONES_MAX);
  const zones: Record<string, string[]> = {};
  for (const machine of machines) (zones[`z${draw.int(machine, 1, count)}`] ??= []).push(machine);
  return { zones };
}

type Workload = Scenario["workload"];

function drawWorkload(workload: Workload, draw: Draw): Workload {
  return {
    ...workload,
    keys: drawKeys(workload.keys, draw),
    mix: drawMix(workload.mix, draw.at("mix")),
    waitForOthersMs: draw.uniform("alone") < USUAL_SHARE ? undefined : workload.waitForOthersMs,
    isHasty: draw.uniform("hasty") < HASTY_SHARE,
    isOnSpares: draw.uniform("spares") < SPARES_SHARE,
    clientMachines: draw.uniform("crowded") < CROWDED_SHARE ? draw.int("crowd", 1, 2) : undefined,
  };
}

/**
 * Applies swarm testing to the operation mix: each kind besides get and set is either omitted or given a
 * higher weight. If no kind would remain, the mix stays as it is.
 */
function drawMix(mix: Workload["mix"], draw: Draw): Workload["mix"] {
  const { get, set, ...others } = mix;
  const kept = Object.entries(others).map(([kind, weight = 0]) => [
    kind,
    draw.uniform(kind) < OPERATION_SHARE ? weight * draw.int(`${kind} factor`, 1, WEIGHT_FACTOR_MAX) : 0,
  ]);
  const drawn = { get, set, ...Object.fromEntries(kept) } as Workload["mix"];
  return Object.values(drawn).some((weight = 0) => weight > 0) ? drawn : mix;
}

/** Squaring a uniform draw makes small values more likely than large ones. */
const squareOf = (value: number): number => value * value;

function drawNetwork(network: Scenario["network"], draw: Draw): Scenario["network"] {
  if (draw.uniform("usual") < USUAL_SHARE) return network;
  const { min, max } = MEDIAN_RANGE;
  const medianMs = wholeMicros(min + (max - min) * squareOf(draw.uniform("median")));
  const tailFactor = 1 + (TAIL_FACTOR_MAX - 1) * squareOf(draw.uniform("tail"));
  const p99Ms = Math.min(SLOWEST_MS, wholeMicros(medianMs * tailFactor));
  return { ...network, latency: { kind: "lognormal", medianMs, p99Ms } };
}

function drawKeys(usual: readonly string[], draw: Draw): string[] {
  const weights = [USUAL_WEIGHT, ...KEY_COUNTS.map(({ weight }) => weight)];
  const chosen = KEY_COUNTS[draw.weighted("keys", weights) - 1];
  return chosen === undefined ? [...usual] : namesFrom(chosen.keys, "k");
}

function drawSettings(ranges: Readonly<Record<string, Range>>, draw: Draw): Record<string, number> {
  const chosen = Object.entries(ranges).filter(([name]) => draw.at(name).uniform("usual") >= USUAL_SHARE);
  return Object.fromEntries(
    chosen.map(([name, { min, max }]) => [name, draw.at(name).int("value", min, max)]),
  );
}

type Rename = (name: string) => string;

/** Matches the default names of machines and keys, such as n1, s1 and k1. */
const NUMBERED = { machines: /^[ns]\d+$/, keys: /^k\d+$/ };

/**
 * Returns a function that replaces the default names by those in `others`, in order, for as long as that list
 * lasts.
 */
function renameOf(names: readonly string[], numbered: RegExp, others: readonly string[]): Rename {
  const found = new Map(
    names.filter((name) => numbered.test(name)).map((name, place) => [name, others[place]]),
  );
  return (name) => found.get(name) ?? name;
}

function withKeyNames(keys: readonly string[], others: readonly string[]): string[] {
  return keys.map(renameOf(keys, NUMBERED.keys, others));
}

function withMachineNames(scenario: Scenario, others: readonly string[]): Scenario {
  const { cluster, network, changes, faults } = scenario;
  const rename = renameOf(cluster.machines, NUMBERED.machines, others);
  const renameAll = (names: readonly string[]): string[] => names.map(rename);
  const { zones } = cluster;
  return {
    ...scenario,
    cluster: {
      ...cluster,
      machines: renameAll(cluster.machines),
      spares: renameAll(cluster.spares),
      ...(zones !== undefined && {
        zones: Object.fromEntries(
          Object.entries(zones).map(([zone, machines]) => [zone, renameAll(machines)]),
        ),
      }),
    },
    network: {
      ...network,
      ...(network.links !== undefined && {
        links: network.links.map((link) => ({ ...link, from: rename(link.from), to: rename(link.to) })),
      }),
      ...(network.near !== undefined && {
        near: { ...network.near, machines: renameAll(network.near.machines) },
      }),
    },
    changes: changes.map(({ asks, add, drain, remove, ...change }) => ({
      ...change,
      ...(asks !== undefined && { asks: rename(asks) }),
      ...(add !== undefined && { add: renameAll(add) }),
      ...(drain !== undefined && { drain: renameAll(drain) }),
      ...(remove !== undefined && { remove: renameAll(remove) }),
    })),
    faults: faults.map((fault) => {
      const places = PLACE_FIELDS.flatMap((field) => {
        const place = fault[field];
        return place === undefined
          ? []
          : [[field, typeof place === "string" ? rename(place) : renameAll(place)]];
      });
      return { ...fault, ...Object.fromEntries(places) } as typeof fault;
    }),
  };
}
