/** Defines the cache as a `System` that the simulator can run, from the parts in `adapter/`. */
import { memoized } from "../engine/kernel/collections.ts";
import {
  CRASHPOINTS,
  createCache,
  createPlacement,
  DETOURS,
  HEALTH_CHANGES,
  MESSAGE_TYPES,
  messageTypeOf,
  openCache,
  policies,
  type Policy,
  PROBES,
  REACH_NEEDS,
} from "../../src/index.ts";
import { lackingForMemberChanges } from "../../src/policies/member-changes.ts";
import { describeFrame, workOfFrame } from "./adapter/cache-frames.ts";
import { zonesOf } from "./adapter/cache-members.ts";
import { describeCacheEvent } from "./adapter/cache-words.ts";
import { membersAtLast } from "../engine/contract/members.ts";
import type { Plan } from "../engine/contract/plan.ts";
import { importStudy } from "../engine/registry/study-modules.ts";
import { SubjectFileError } from "../engine/contract/subject-file.ts";
import { subjectBaseName } from "../engine/contract/subject-text.ts";
import type { SubjectGuarantees, System } from "../engine/contract/system.ts";
import { packageFile } from "../engine/files/package-files.ts";
import { askedKeysOf, storedKeyOf } from "./adapter/protocols.ts";
import { amongReleases, type Starts, startsOf, type StartsOn } from "./adapter/other-release.ts";
import { createRelay } from "./adapter/joined.ts";
import { createLinks } from "./adapter/links.ts";
import { loadServer } from "./adapter/redis-operations.ts";
import { loadTransactionChecker } from "./invariants/atomic-transactions.ts";
import { countHits } from "./invariants/count-hits.ts";
import { cachePrograms } from "./adapter/processes.ts";
import { checkPolicyModule } from "./adapter/policy-shape.ts";
import { machineNamed } from "../engine/world/machines/machine-names.ts";
import { PRESENT } from "../engine/world/machines/release.ts";
import {
  parametersOf,
  MEASURED_DEFAULTS,
  SMALL_WORLD,
  THRESHOLDS,
  TIMINGS,
  refuses,
  requireDrawnParameters,
} from "./adapter/cache-settings.ts";
import { STATES } from "./adapter/cache-states.ts";
import { rejectFuzzers } from "./workload/fuzzer-operations.ts";
import { cacheWorkload } from "./workload/index.ts";
import { clockBoundsOf, isJoining } from "./adapter/incarnation.ts";
import { withLeadership } from "./adapter/leadership.ts";
import { isReserved } from "../../src/node/dispatch.ts";
import { BACKGROUND, createMessageNamer, ownKindOf } from "./adapter/message-names.ts";
import { reportsStatus } from "./adapter/cache-status.ts";
import { hasFault } from "./adapter/uses.ts";
import { drawWarm } from "./application/draw-warm.ts";
import { meterExpiry } from "./monitors/expiry-meter.ts";
import { boot } from "./adapter/boot.ts";
import { exchangeOf, watchMemory } from "./adapter/memory.ts";
import type { ConfigurableSystem } from "../engine/registry/registry.ts";
import { configureScenario } from "./configuration/configure-scenario.ts";

const PROTOCOLS = {
  redis: "Clients connect to the Redis-compatible server on their machine.",
  many: "Clients ask for several keys of a namespace in one call.",
  groups: "Clients delete keys by clearing their namespaces.",
  flushes:
    "Clients delete the first key by flushing the cluster. The others are in a namespace, and must stay.",
};

export const cacheSystem: System = createCacheSystem(policies);

function guaranteesOf(policy: Policy): SubjectGuarantees {
  const lacking = lackingForMemberChanges(policy);
  // Without fixed replicas or repair, nothing brings a key to its full number of copies.
  const keepsCopies = policy.hasFixedOwners || policy.background.includes("repair");
  return {
    ...policy,
    ...(lacking !== null && { rejectsChanges: `membership changes need ${lacking}` }),
    ...(!keepsCopies && { cannotMeet: ["replication-factor"] }),
  };
}

/**
 * Creates the cache system with these policies.
 *
 * @param others the node start functions of other releases, by release name
 */
export function createCacheSystem(
  choice: readonly Policy[],
  starts: Starts = { createCache, openCache },
  others: ReadonlyMap<string, StartsOn> = new Map(),
): ConfigurableSystem {
  return {
    name: "cache",
    policies: choice.map(guaranteesOf),
    rulesOf: ({ monitors }) => (monitors === "basic" ? ["no-accounting"] : undefined),
    // Only a write-ahead log in a folder has directory entries that a crash could undo.
    hasStrictSyncs: ({ thresholds }) => thresholds?.["journalBytesPerPart"] !== undefined,
    hooks: { detours: DETOURS, probes: PROBES, crashpoints: CRASHPOINTS, needs: REACH_NEEDS },
    workload: {
      ...cacheWorkload,
      // A full node may reject a new value forever, so prove progress with a delete instead.
      progress: (plan, id) => [
        refuses(plan) ? { f: "delete" } : { f: "set", input: { value: id } },
        { f: "get" },
      ],
      expiringWrite: (value, ttlMs) => ({ f: "set", input: { value, ttlMs } }),
      conditionalWrite: (value) => ({ f: "compareAndSet", input: { value, expectsLastRead: true } }),
      deletion: { f: "delete" },
    },
    processes: [...new Set(choice.flatMap(({ background }) => background))],
    programs: cachePrograms,
    async prepare(plan) {
      if (plan.parameters !== undefined) requireDrawnParameters(plan, policyOf(plan, choice));
      rejectFuzzers(plan);
      if (plan.application?.client !== undefined) await importStudy(plan.application.client);
      if (plan.protocol === "redis") await Promise.all([loadServer(), loadTransactionChecker()]);
    },
    boot(machine, plan, { recalls = false } = {}) {
      const present = others.size === 0 ? starts : amongReleases(starts, true)(machine);
      const own = machine.release === PRESENT ? present : others.get(machine.release)?.(machine);
      if (own === undefined) throw new RangeError(`no release of the cache is called "${machine.release}"`);
      const policy = policyOf(plan, choice);
      if (plan.faults.some(({ kind, leader }) => kind === "sequence" || leader !== undefined))
        return withLeadership(
          policy,
          (watched) => boot(machine, plan, watched, own),
          (key) => storedKeyOf(plan, key),
        );
      if (!recalls || plan.cluster.durability === "journal") return boot(machine, plan, policy, own);
      const memory = watchMemory(machine, policy);
      return { ...boot(memory.machine, plan, memory.policy, own), recall: memory.recall };
    },
    connect: (machine, plan) =>
      isJoining(plan, policyOf(plan, choice)) ? createRelay(machine) : createLinks(machine),
    describeFrame,
    messages: MESSAGE_TYPES,
    backgroundMessages: BACKGROUND,
    kindOf: messageTypeOf,
    ownKindOf,
    isReserved,
    createMessageNamer,
    workOf: workOfFrame,
    exchangeOf,
    stateChanges: HEALTH_CHANGES,
    states: STATES,
    configure: configureScenario,
    timings: TIMINGS,
    thresholds: THRESHOLDS,
    defaults: MEASURED_DEFAULTS,
    smallWorld: SMALL_WORLD,
    parametersOf: (plan) => parametersOf(plan, policyOf(plan, choice).parameters),
    recoveryOf: ({ protocol }) => ({
      queuesByKey: protocol === "redis",
      hasOneDeadline: protocol === "redis",
    }),
    clockBoundsOf: (plan) => clockBoundsOf(plan, policyOf(plan, choice)),
    tellsRecovery: true,
    countHits,
    meterExpiry,
    drawWarm,
    reportsStatus,
    samplesMonitors: true,
    protocols: PROTOCOLS,
    tell: describeCacheEvent,
    owners(key, plan, names) {
      // Clearing a namespace moves its keys to other replicas, so they have no fixed owners.
      if (plan.protocol === "groups") return [];
      if (!policyOf(plan, choice).hasFixedOwners) return null;
      return placementOf(plan, names).ownersOf(storedKeyOf(plan, key)).map(machineNamed);
    },
    primaries: primariesOf,
    withPolicy(file, module) {
      const checked = checkPolicyModule(module);
      if ("problem" in checked) throw new SubjectFileError(`${file}: ${checked.problem}`);
      return createCacheSystem([...choice, { ...checked.policy, name: file }], starts, others);
    },
    withRecordedPolicy: (name) => withRecorded(name, choice, (all) => createCacheSystem(all, starts, others)),
    checkoutProgram: (name) => checkoutProgramOf(name, choice),
    withReleases(releases, policy) {
      const own = policyOf({ policy }, choice);
      const added = [...releases].map(([name, release]) => [name, startsOf(release, own)] as const);
      return createCacheSystem(choice, starts, new Map(added));
    },
  };
}

async function withRecorded(name: string, choice: readonly Policy[], systemWith: (all: Policy[]) => System) {
  const own = choice.find((policy) => policy.name === name);
  if (own === undefined || !policies.includes(own)) return null;
  const recorded = await (await import("../engine/registry/recorded-policies.ts")).loadRecordedPolicies();
  const { create } = recorded.policies[policies.indexOf(own)] as Policy;
  const system = systemWith(choice.map((policy) => (policy === own ? { ...own, create } : policy)));
  return { system, code: recorded.code };
}

function checkoutProgramOf(name: string, choice: readonly Policy[]): URL | null {
  const isBuiltIn = choice.some((policy) => policy.name === name && policies.includes(policy));
  return isBuiltIn ? packageFile("dist/tools/explain/main.js") : null;
}

function primariesOf(key: string, plan: Plan): readonly string[] {
  // Under the "groups" protocol, a delete clears the key's namespace, which moves the key to
  // unpredictable replicas. So any member may become its primary.
  if (plan.protocol === "groups" && refuses(plan)) return membersAtLast(plan);
  if (hasFault(plan, "new-name")) return membersAtLast(plan);
  const placement = placementOf(plan);
  return askedKeysOf(plan, key).flatMap((asked) => placement.ownersOf(asked).slice(0, 1));
}

type Placement = ReturnType<typeof createPlacement>;

/** The search for a key with certain owners asks about thousands of names in each plan. */
const placements = new WeakMap<Plan, Map<string | undefined, Placement>>();

function placementOf(plan: Plan, nodes?: readonly string[]): Placement {
  const known = memoized(placements, plan, () => new Map());
  return memoized(known, nodes?.join(), () => placementAmong(nodes ?? membersAtLast(plan), plan));
}

function placementAmong(nodes: readonly string[], plan: Plan): Placement {
  const { replication } = plan.cluster;
  const zones = new Map(zonesOf(plan));
  for (const name of nodes) {
    const zone = zones.get(machineNamed(name));
    if (zone !== undefined) zones.set(name, zone);
  }
  return createPlacement({ nodes, replication, zones });
}

function policyOf(plan: Pick<Plan, "policy">, choice: readonly Policy[]): Policy {
  const wanted = subjectBaseName(plan.policy);
  const policy = choice.find(({ name }) => name === wanted);
  if (policy === undefined) {
    const names = choice.map(({ name }) => name).join(", ");
    throw new RangeError(`the cache has no policy "${plan.policy}"; it has ${names}`);
  }
  return policy;
}
