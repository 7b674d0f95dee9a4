import { type Fault, kindOfFault } from "../../world/faults/index.ts";
import { PRESENT } from "../../world/machines/release.ts";
import { membersAtFirst } from "../../contract/members.ts";
import { isSubjectFile, systemFileOf } from "../../contract/subject-file.ts";
import { subjectBaseName } from "../../contract/subject-text.ts";
import { certainFaults, faultyClusterOf, hasDisks, hasRule, type Plan } from "../../contract/plan.ts";
import { minorityOf } from "../scenario/scenario.ts";
import type { Outage } from "../../world/faults/fault-kind.ts";
import { checkHook, checkHookNames, checkProtocol } from "./load-settings-check.ts";
import {
  checkDistinct,
  checkInvariant,
  checkMachines,
  checkMicros,
  checkName,
  checkNames,
  checkSubject,
  firstWith,
  type KnownNames,
  problem,
  withMessages,
  withoutOwn,
} from "./load-names.ts";
import { checkPlaces, checkWorld } from "./load-network-check.ts";
import { checkPlanLatency } from "./load-plan-latency-check.ts";
import { type ContentProblem, shown } from "./load-problem.ts";
import { checkChanges } from "./load-changes-check.ts";
import { checkReplication, checkTransport, checkTtlMode } from "./load-cluster-check.ts";
import { checkWhen } from "./load-when-check.ts";
import { OPERATIONS_MAX } from "../../contract/traffic.ts";
import { arrivalCount } from "../arrivals.ts";
import { namesFrom } from "../scenario/scenario-names.ts";

/**
 * Finds problems in a plan whose fields are valid on their own. People and shrinking edit plans, so this
 * checks everything that a run relies on, and no other code does.
 */
export function checkPlan(plan: Plan, given: KnownNames): ContentProblem[] {
  // A user's policy has message kinds, detours and probes of its own, and its file is not loaded yet.
  const hasOwnKinds = hasRule(plan, "message-kinds") && isSubjectFile(subjectBaseName(plan.policy));
  const known = hasOwnKinds ? { ...withMessages(given, undefined), steps: {}, detours: [] } : given;
  return [
    ...checkSystem(plan, known),
    ...checkSubject(["policy"], plan.policy, known, plan.cluster.replication),
    ...checkCluster(plan),
    ...checkTtlMode(plan.cluster),
    ...checkTransport(plan),
    ...checkChanges(plan, known.steps),
    ...checkPhases(plan),
    ...checkWorld(plan, known, checkPlanLatency),
    ...checkProtocol(["protocol"], plan.protocol, known),
    ...(plan.disk === undefined ? [] : checkPlanLatency(["disk", "sync"], plan.disk.sync)),
    ...checkOrigin(plan),
    ...checkClients(plan),
    ...checkOperations(plan, known),
    ...checkTraffic(plan),
    ...checkFaults(plan, known),
    ...checkReleases(plan),
    ...Object.keys(plan.detours ?? {}).flatMap((name) =>
      checkHook(["detours", name], "detours", name, known),
    ),
    ...checkNames(["invariants"], plan.invariants, (path, name) =>
      isSubjectFile(plan.system) ? [] : checkInvariant(path, name, known.invariants),
    ),
    ...(plan.expect ?? []).flatMap((text, index) => {
      const bound = known.parseBound?.(text);
      return bound !== undefined && "problem" in bound
        ? problem(["expect", index], String(bound.problem))
        : [];
    }),
    ...checkRegression(plan),
  ];
}

function checkOrigin({ origin, application, measurement }: Plan): ContentProblem[] {
  if (application !== undefined && measurement === undefined)
    return [problem(["application"], 'needs the field "measurement"')];
  if (application !== undefined && application.reads !== "cache-aside" && origin === undefined)
    return [problem(["application", "reads"], 'needs the field "origin"')];
  const { keys, remainingMs = keys } = application?.warm ?? {};
  if (remainingMs?.length !== keys?.length)
    return [problem(["application", "warm", "remainingMs"], "expected one entry for each key")];
  return origin === undefined ? [] : checkPlanLatency(["origin", "serviceTime"], origin.serviceTime);
}

/**
 * Checks the system's name. For a system file it only checks that the policy is one of its variants, since
 * the file is not loaded yet.
 */
function checkSystem({ system, policy }: Plan, { systems }: KnownNames): ContentProblem[] {
  if (!isSubjectFile(system)) return checkName(["system"], "systems", system, systems);
  const file = systemFileOf(subjectBaseName(policy));
  if (file === system || policy === system) return [];
  return [
    problem(["policy"], `expected ${system} or a variant of it (${system}#NAME), got ${shown(policy)}`),
  ];
}

function checkRegression({ regression, invariants, expect = [] }: Plan): ContentProblem[] {
  if (regression === undefined) return [];
  const { kind = "violation", invariant } = regression;
  const path = ["regression", "invariant"];
  if (kind === "bound") return checkName(path, "bounds of the plan", invariant, expect);
  return kind === "violation" ? checkName(path, "invariants of the plan", invariant, invariants) : [];
}

function checkFaults(plan: Plan, given: KnownNames): ContentProblem[] {
  const isLoaded = !isSubjectFile(plan.system) || given.systems.includes(plan.system);
  const known = isLoaded ? given : withoutOwn(given);
  const found = [
    ...plan.faults.flatMap((fault, index) => [
      ...checkFault(plan, fault, index),
      ...checkHookNames(["faults", index], fault, known),
      ...checkWhen(["faults", index], fault, plan.cluster.machines, known.steps),
    ]),
    ...checkCrashes(plan),
    ...checkTermIds(plan),
  ];
  // Check the data loss budget only if all faults are valid, because it depends on what each one destroys.
  return found.length > 0 ? found : checkForgetting(plan);
}

/**
 * Reports sequences that share an id, because they would send the same client operations twice.
 */
function checkTermIds({ faults }: Plan): ContentProblem[] {
  const ids = new Map<string, number>();
  return faults.flatMap((fault, index) => {
    if (fault.kind !== "sequence") return [];
    const first = firstWith(ids, fault.id, index);
    return first === null
      ? []
      : problem(["faults", index, "id"], `"${fault.id}" is already faults[${first}]: rename one`);
  });
}

function checkCluster({ cluster }: Plan): ContentProblem[] {
  const { machines, spares = [] } = cluster;
  return [
    ...checkDistinct(["cluster", "machines"], machines),
    ...checkMachines(["cluster", "spares"], spares, machines),
    ...checkReplication(cluster, membersAtFirst({ cluster }).length),
  ];
}

function checkReleases({ cluster, faults, releases = {} }: Plan): ContentProblem[] {
  const names = [PRESENT, ...Object.keys(releases)];
  return [cluster, ...faults].flatMap((part, index) => {
    if (!("release" in part) || part.release === undefined) return [];
    const path = index === 0 ? ["cluster", "release"] : ["faults", index - 1, "release"];
    return checkName(path, "releases", part.release, names);
  });
}

function checkPhases({ phases }: Plan): ContentProblem[] {
  const { healMs, settleMs, endMs } = phases;
  const found: ContentProblem[] = [];
  if (settleMs < healMs) {
    found.push(problem(["phases", "settleMs"], `expected at least healMs (${healMs}), got ${settleMs}`));
  }
  if (endMs < settleMs) {
    found.push(problem(["phases", "endMs"], `expected at least settleMs (${settleMs}), got ${endMs}`));
  }
  return found;
}

function checkClients({ clients, cluster }: Plan): ContentProblem[] {
  const ids = new Map<string, number>();
  return clients.flatMap(({ id, machine }, index): ContentProblem[] => {
    const found = checkName(["clients", index, "machine"], "machines", machine, cluster.machines);
    const first = firstWith(ids, id, index);
    if (first !== null)
      found.push(problem(["clients", index, "id"], `"${id}" is already clients[${first}]: keep one`));
    return found;
  });
}

function checkOperations(plan: Plan, known: KnownNames): ContentProblem[] {
  const { operations, clients, phases, system, trials } = plan;
  const clientIds = clients.map(({ id }) => id);
  const clientIdSet = new Set(clientIds);
  const ids = new Map<string, number>();
  const found = operations.flatMap((operation, index): ContentProblem[] => {
    const at = (field: string, message: string): ContentProblem =>
      problem(["operations", index, field], message);
    const found = [
      ...checkMicros(["operations", index, "atMs"], operation.atMs),
      ...checkMicros(["operations", index, "afterMs"], operation.afterMs ?? 0),
    ];
    if (!clientIdSet.has(operation.client)) {
      found.push(...checkName(["operations", index, "client"], "clients", operation.client, clientIds));
    }
    if (operation.atMs > phases.endMs) {
      found.push(at("atMs", `expected at most phases.endMs (${phases.endMs}), got ${operation.atMs}`));
    }
    const sameId = firstWith(ids, operation.id, index);
    if (sameId !== null) found.push(at("id", `"${operation.id}" is already operations[${sameId}]`));
    return found;
  });
  // A trial has requests that the workload does not declare, such as a login.
  const asked = (trials === undefined && known.workloads?.get(system)?.problems?.(operations)) || [];
  return [
    ...found,
    ...asked.map(({ index, path, ...problem }) => ({ ...problem, path: ["operations", index, ...path] })),
  ];
}

function checkTraffic({ traffic, clients, phases }: Plan): ContentProblem[] {
  if (traffic === undefined) return [];
  const found: ContentProblem[] = [];
  const at = (field: string, message: string): void => void found.push(problem(["traffic", field], message));
  const count = arrivalCount(traffic);
  if (count > OPERATIONS_MAX)
    at("rate", `expected at most ${OPERATIONS_MAX} operations in a run, got ${count}`);
  if (traffic.untilMs > phases.settleMs)
    at("untilMs", `expected at most phases.settleMs (${phases.settleMs}), got ${traffic.untilMs}`);
  const ids = new Set(clients.map(({ id }) => id));
  const missing = namesFrom(traffic.clients, "c").find((id) => !ids.has(id));
  if (missing !== undefined) at("clients", `the plan has no client ${missing}`);
  return found;
}

export function checkFault(plan: Plan, fault: Fault, index: number): ContentProblem[] {
  const { cluster, phases } = plan;
  const at = (field: string, message: string): ContentProblem => problem(["faults", index, field], message);
  const found = Object.entries(fault).flatMap(([field, value]) =>
    field.endsWith("Ms") && typeof value === "number" ? checkMicros(["faults", index, field], value) : [],
  );
  if (fault.endMs < fault.startMs) {
    found.push(at("endMs", `expected at least startMs (${fault.startMs}), got ${fault.endMs}`));
  }
  if (fault.endMs > phases.healMs) {
    found.push(at("endMs", `expected at most phases.healMs (${phases.healMs}), got ${fault.endMs}`));
  }
  const kind = kindOfFault(fault);
  if (cluster.machines.length < kind.machinesMin) {
    found.push(at("kind", `${fault.kind} needs at least ${kind.machinesMin} machines`));
  }
  // A user's system always counts as having a disk, because it decides for itself what to store there.
  const hasDisk = hasDisks(plan);
  if (kind.needsJournal(fault) && !hasDisk) {
    const message = `${fault.kind} needs machines with a journal: add cluster.durability "journal", or take it out`;
    found.push(at("kind", message));
  }
  if (kind.needsDiscovery === true && cluster.discovery !== true)
    found.push(
      at("kind", `${fault.kind} needs machines that find each other: add cluster.discovery, or take it out`),
    );
  if (kind.scope === "origin" && plan.origin === undefined)
    found.push(at("kind", `${fault.kind} needs an origin: add "origin", or take it out`));
  if (kind.needsConnections === true && cluster.transport !== "connections") {
    const message = `${fault.kind} needs machines that talk over connections: add cluster.transport "connections", or take it out`;
    found.push(at("kind", message));
  }
  if (fault.endMs >= fault.startMs) {
    for (const { field, message } of kind.checkFault?.(fault) ?? []) found.push(at(field, message));
  }
  const machines = kind.machines(fault);
  for (const field of ["from", "to"] as const) {
    const name = Object.hasOwn(fault, field) ? (fault as { from?: string; to?: string })[field] : undefined;
    if (name === undefined || machines.includes(name)) continue;
    found.push(...checkPlaces(["faults", index, field], name, cluster));
  }
  const seen = new Set<string>();
  for (const machine of machines) {
    const path = ["faults", index, ...placeOf(fault, machine, seen.has(machine))];
    if (seen.has(machine)) found.push(problem(path, `"${machine}" is named twice`));
    else found.push(...checkName(path, "machines", machine, cluster.machines));
    seen.add(machine);
  }
  return found;
}

/**
 * Returns the path of the field in which a fault names the machine, for an error message. The field's name
 * depends on the kind of fault.
 */
function placeOf(fault: Fault, machine: string, isSecond: boolean): (string | number)[] {
  const places = Object.entries(fault).flatMap(([field, value]): (string | number)[][] => {
    if (field === "kind") return [];
    if (Array.isArray(value)) {
      return value.flatMap((item: unknown, index) => {
        if (item === machine) return [[field, index]];
        const isOfMachine = typeof item === "object" && (item as { machine?: unknown }).machine === machine;
        return isOfMachine ? [[field, index, "machine"]] : [];
      });
    }
    return value === machine ? [[field]] : [];
  });
  return places[isSecond ? 1 : 0] ?? [];
}

/** Rejects faults that crash a machine which is already down. */
function checkCrashes(plan: Plan): ContentProblem[] {
  const crashes = certainOutages(plan);
  const last = new Map<string, (typeof crashes)[number]>();
  return crashes.flatMap((crash): ContentProblem[] => {
    const { index, machine } = crash;
    const before = last.get(machine);
    if (before === undefined || before.endMs < crash.endMs) last.set(machine, crash);
    if (before === undefined || crash.startMs > before.endMs) return [];
    const message =
      `expected a time after ${before.endMs}, got ${crash.startMs}: ${machine} is still down from ` +
      `faults[${before.index}] (${before.startMs} to ${before.endMs})`;
    return [problem(["faults", index, "startMs"], message)];
  });
}

/** The outages of the faults that are certain to happen, in time order. */
function certainOutages(plan: Plan): (Outage & { readonly index: number; readonly isForgetting: boolean })[] {
  const cluster = faultyClusterOf(plan);
  const certain = new Set(certainFaults(plan));
  const outages = plan.faults.flatMap((fault, index) => {
    if (!certain.has(fault) || fault.leader !== undefined) return [];
    const kind = kindOfFault(fault);
    const forgotten = kind.forgets(fault, cluster);
    return kind.outages(fault, cluster).map((outage) => ({
      index,
      isForgetting: forgotten.includes(outage.machine),
      ...outage,
    }));
  });
  return outages.sort((a, b) => a.startMs - b.startMs || a.index - b.index);
}

/**
 * Finds faults after which no system could have kept what it acknowledged: at one time, more machines have
 * lost their memory than a majority of the replicas can spare. Only the scenario knows how long a restarted
 * machine needs to catch up, so this check ignores that time.
 */
function checkForgetting(plan: Plan): ContentProblem[] {
  if (plan.overBudget?.forgettingFromMs !== undefined) return [];
  const most = Math.max(minorityOf(plan.cluster.replication), plan.forgettingMax ?? 0);
  const outages = certainOutages(plan).filter(({ isForgetting }) => isForgetting);
  for (const [place, { startMs, index }] of outages.entries()) {
    const down = outages.slice(0, place + 1).filter(({ endMs }) => endMs >= startMs);
    const machines = [...new Set(down.map(({ machine }) => machine))];
    if (machines.length <= most) continue;
    const message =
      `expected at most ${most} of the machines to lose data at the same time, but at ${startMs} ms data is lost on ` +
      `${machines.join(", ")}: of ${plan.cluster.replication} replicas a majority must keep its data, or no system could ` +
      "keep what it acknowledged";
    return [problem(["faults", index, "startMs"], message)];
  }
  return [];
}
