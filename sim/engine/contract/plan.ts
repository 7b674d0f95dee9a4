import { z } from "zod";
import { cpuCostsSchema } from "../world/machines/cpu-costs.ts";
import type { FaultyCluster } from "../world/faults/fault-kind.ts";
import { faultSchema } from "../world/faults/index.ts";
import { sendsOperations } from "../world/faults/sequence.ts";
import { changeWhenSchema } from "../world/faults/when.ts";
import { latencySchema } from "../world/network/latency.ts";
import { networkSchema } from "../world/network/network-settings.ts";
import { releaseName } from "../world/machines/release.ts";
import type { Data } from "./history.ts";
import { MONITOR_LEVELS } from "./monitor-level.ts";
import { releaseSchema } from "./release.ts";
import { isSubjectFile } from "./subject-file.ts";
import type { Opaque } from "./opaque.ts";
import { applicationSchema } from "./application.ts";
import { originSchema } from "../world/origin/origin-settings.ts";
import { samplingSchema } from "./sampling.ts";
import { KEYS_MAX, trafficSchema } from "./traffic.ts";
import { namePattern } from "../text/names.ts";
import { duringSchema } from "../world/actions/effects/election.ts";

/**
 * A plan says exactly what happens in a run: the cluster, every operation and every fault. It also has the
 * seed for everything else, which is the delay, loss and order of each message. `run` is a pure function of
 * the plan. So a plan replays a failure, shrinking edits it, and it can be kept as a regression test.
 *
 * All times are milliseconds of virtual time since the start, with at most three decimals, because the kernel
 * counts whole microseconds.
 */

export const PLAN_FORMAT = "cache-sim/plan";
export const PLAN_VERSION = 2;

/** A point in virtual time or a duration: milliseconds, from 0 to 30 days. */
const millis = z.number().min(0).max(2_592_000_000);
/** The largest value of a threshold. It is this high because some thresholds are byte counts. */
export const THRESHOLD_MAX = 1_000_000_000;
const thresholdSchema = z.number().int().min(1).max(THRESHOLD_MAX);
const name = z.string().normalize().regex(namePattern(), "a name of letters, digits, '.', '_' or '-'");

/** Longer than `name`, because the clients of the final reads are named after their machines. */
const clientName = z
  .string()
  .normalize()
  .regex(namePattern(100), "a name of letters, digits, '.', '_' or '-'");
/**
 * A path, or a string that the simulator writes itself. Its length is limited only by the size of the file.
 */
const text = z.string().min(1);

const probability = z.number().min(0).max(1);

/** Enough for the longest value of a scenario's workload. */
const INPUT_LENGTH_MAX = 1_048_576;

const callName = z
  .string()
  .regex(/^\p{L}[\p{L}\p{M}\p{N}_-]{0,63}$/u, "a name of letters, digits, '_' and '-', a letter first");

const data: z.ZodType<Data> = z
  .json()
  .refine(
    (value) => JSON.stringify(value).length <= INPUT_LENGTH_MAX,
    `at most ${INPUT_LENGTH_MAX} characters`,
  );

export const planOperationSchema = z.strictObject({
  /**
   * A stable name, from which the operation's random choices are derived. Do not change it when you remove
   * other operations.
   */
  id: z.string().min(1).max(128),
  client: clientName,
  atMs: millis,
  /**
   * Ties the operation to the sequence of an election, which decides when and to which machine it is
   * sent. `atMs` is then ignored.
   */
  during: duringSchema.optional(),
  /**
   * Delays the operation until `delayMs` after the named operation has ended. Ignored if the plan lacks the
   * named operation, or if either of the two has `during`.
   */
  after: z.strictObject({ operation: z.string().min(1).max(128), delayMs: millis }).optional(),
  /** Think time: the minimum delay after the end of the client's previous operation. */
  afterMs: millis.optional(),
  /** How long the system may take for this operation. Default: the plan's `deadlineMs`. */
  deadlineMs: millis.min(1).optional(),
  /** The name of the operation, its key, and its input (null if it takes none). */
  f: callName,
  key: z.string().min(1).max(1024),
  input: data.optional(),
  /**
   * In a trial (a targeted test of a service's requests), which of the two test users sends the operation.
   * Default: 1.
   */
  user: z.int().min(1).max(2).optional(),
});

const planChangeSchema = z.strictObject({
  atMs: millis,
  /** A second operator makes this change, without waiting for earlier changes to complete. */
  meanwhile: z.boolean().optional(),
  /** Once the change is due, the operator waits for this step of the protocol. */
  when: changeWhenSchema.optional(),
  /** The machine to which the operator sends the request first. Default: the first one that is up. */
  asks: name.optional(),
  /** The operator sends one request and gives up after this time. The change may still take effect. */
  givesUpMs: millis.min(1).optional(),
  add: z.array(name).max(1000).optional(),
  drain: z.array(name).max(1000).optional(),
  remove: z.array(name).max(1000).optional(),
});

export const eventBudgetSchema = z.number().min(0.001).max(1_000_000);

export const CLIENTS_MAX = 10_000;

const clientSchema = z.strictObject({
  id: clientName,
  machine: name,
  /** Set if the client is in a region without machines. `latencies` has the one-way latency to each zone. */
  region: z.strictObject({ name, latencies: z.record(name, latencySchema) }).optional(),
});

/** The protocol name for clients that call the system directly, as an embedding program does. */
export const DIRECT_CALLS = "calls";

/**
 * Behaviours of the simulator that differ between plans of the same system, called rules. Prefer a behaviour
 * that follows from the system or from the plan's other fields.
 */
const ruleSchema = z.enum([
  // If the services' first start is slow, it is skipped: databases and disks begin in the state that this
  // start would leave. See `ProgramSystem.firstStart`.
  "after-first-start",
  // If the system starts slowly, clients and faults begin when it is ready: see `afterStartup`.
  "await-startup",
  // The run ends as soon as the final reads have ended.
  "ends-after-audit",
  // A `postgres()` machine that may fall back to PGlite runs on the installed server.
  "installed-postgres",
  // Messages are also labelled with the policy's own message type, and messages between nodes can trigger
  // `aimed` faults.
  "message-kinds",
  // With `monitors: "basic"`, the system's internal accounting is not checked either.
  "no-accounting",
  // A `postgres()` machine that may fall back to PGlite runs on PGlite.
  "pglite",
  // Machines draw their random numbers from the seed even with `otherChoices: "mildest"`. Otherwise all UUIDs
  // would be equal.
  "seeded-randomness",
  // Programs start a few milliseconds after one another, in an order that the seed draws.
  "staggered-starts",
]);

export type SimulatorRule = z.infer<typeof ruleSchema>;

export function hasRule({ rules }: Pick<Plan, "rules">, rule: SimulatorRule): boolean {
  return rules?.includes(rule) === true;
}

/** Whether a run checks the system's internal accounting, such as its number of timers. */
export function checksAccounting(plan: Pick<Plan, "monitors" | "rules">): boolean {
  return plan.monitors !== "basic" || !hasRule(plan, "no-accounting");
}

const opaqueTrials: z.ZodType<Opaque<"plan">, Opaque<"plan">> = z.any();

/** Where a failure was found. `verify` needs this to draw more plans like those of the campaign. */
const originOfFailureSchema = z.strictObject({
  /** The scenario's file, unless the scenario is built in. */
  file: text.optional(),
  /** A hash of that scenario's settings, to detect that it was edited later. */
  digest: text.optional(),
  /** The values of `--strategy`, `--monitors` and `--run-limit`. */
  strategy: text.optional(),
  monitors: z.enum(MONITOR_LEVELS).optional(),
  runLimitMs: millis.optional(),
  /** For a bound: the seeds over which it was measured. Default: the plan's own seed. */
  seeds: z.strictObject({ first: z.int().min(0), last: z.int().min(0) }).optional(),
});

/** The cause of a race or a partial failure. */
export const bugIdentitySchema = z.strictObject({
  step: z
    .string()
    .describe("The stale read, or the write that a fault left behind, and the function that made it."),
  condition: z.string().describe("Whether one user or two took part, or the rule and the class of fault."),
  request: z.string().describe("The operation that took the step. One bug may have several."),
  tables: z.array(z.string()).optional().describe("The data that a request must touch to test a race."),
});
export type BugIdentity = z.infer<typeof bugIdentitySchema>;

/** Another finding of the same system. Without a `name`, it stands for every bug of that operation. */
const otherBugSchema = z.strictObject({ request: z.string(), name: z.string().optional() });
export type OtherBug = z.infer<typeof otherBugSchema>;

const failureSchema = z.strictObject({
  /** The failure in words. */
  story: text,
  /** The kind of failure. Default: `violation`. */
  kind: z.enum(["violation", "bound", "error", "runaway", "nondeterminism"]).optional(),
  /**
   * The name of the invariant. For other kinds: the text of the bound, the name of the error, or
   * `nondeterminism`.
   */
  invariant: text,
  /** The kinds of operations in the counterexample at the time when the plan was saved, without their ids. */
  shape: z.array(z.string()).min(1),
  /**
   * The kinds of operations that succeeded in the failing run. A fix that merely rejects them does not count
   * as verified.
   */
  worked: z.array(z.string()).optional(),
  /**
   * The ids of the operations that succeeded in the original failure. A later run is evidence of a fix only
   * if these operations complete in it too.
   */
  operations: z.array(z.string()).optional(),
  /**
   * For a failure found by testing a service's requests: the requests in which the bug occurred. A fix that
   * makes the service reject one of them does not count as verified.
   */
  routes: z.array(z.string()).optional(),
  /** For a race or a partial failure: its cause. */
  identity: bugIdentitySchema.optional(),
  /** The other races or partial failures that were known. They do not make this plan fail. */
  otherBugs: z.array(otherBugSchema).optional(),
  /**
   * Set if the guarantee had been waived when it was violated. Such violations count as this failure, though
   * as no other.
   */
  isWaived: z.literal(true).optional(),
  origin: originOfFailureSchema.optional(),
  /** The version of the simulator that found the failure. For information only. */
  foundBy: text.optional(),
});

export const planSchema = z.strictObject({
  format: z.literal(PLAN_FORMAT),
  version: z.literal(PLAN_VERSION),
  /** The scenario from which the plan was drawn. */
  scenario: name,
  seed: z.number().int().min(0).max(Number.MAX_SAFE_INTEGER),
  /** Replaces `seed` as the source of delays and random numbers, to repeat the start of another run. */
  choiceSeed: z.int().min(0).optional(),
  /** The name of the system, or the path of the user's file. */
  system: text,
  policy: text,
  cluster: z.strictObject({
    machines: z.array(name).min(1).max(1000),
    /** Machines that are not members of the cluster at first. */
    spares: z.array(name).max(1000).optional(),
    replication: z.number().int().min(1),
    /** Where machines store their data. Default: in memory. */
    durability: z.enum(["memory", "journal"]).optional(),
    /** How machines talk to each other: by messages that may be lost (the default), or over connections. */
    transport: z.enum(["messages", "connections"]).optional(),
    /** With connections: whether machines must first find each other, instead of knowing all members. */
    discovery: z.boolean().optional(),
    /**
     * Which clocks decide that a value has expired: wall clocks (`absolute`, the default) or monotonic
     * clocks.
     */
    ttlMode: z.enum(["absolute", "relative"]).optional(),
    /**
     * What the monotonic clock of each machine's first incarnation shows at the start. The clocks of later
     * incarnations begin at 0. Without this field, a machine has one monotonic clock for all incarnations,
     * which begins at 0.
     */
    uptimesMs: z.record(name, millis).optional(),
    /**
     * From this time, all clocks stand still for a millisecond, and no timer fires. The behaviour of the
     * machines then depends only on the order of events.
     */
    clocksStopMs: millis.optional(),
    /** The name of the release that all machines run at first. Default: the current code. */
    release: releaseName.optional(),
    /** The machines of each zone. Without this field there are no zones. */
    zones: z.record(name, z.array(name).min(1).max(1000)).optional(),
  }),
  /** Other releases of the system by name. Machines run them from the start or after a restart. */
  releases: z.record(releaseName, releaseSchema).optional(),
  /** The latency of a sync of the machines' disks, and the capacity of each. Default: 1 ms, and no limit. */
  disk: z.strictObject({ sync: latencySchema, capacityBytes: z.number().min(0).optional() }).optional(),
  /** The CPU time that machines need. Default: none. */
  cpu: cpuCostsSchema.optional(),
  network: networkSchema,
  /** The database behind the system under test. */
  origin: originSchema.optional(),
  /**
   * If this is set, the operations before the final reads are requests to an application, which calls the
   * system and the origin.
   */
  application: applicationSchema.optional(),
  clients: z.array(clientSchema).max(CLIENTS_MAX),
  /**
   * The protocol in which clients talk to a server on their machine. By default they call the system
   * directly.
   */
  protocol: name.optional(),
  /** How long the system may take to respond to an operation, with any result. */
  deadlineMs: millis.min(1),
  operations: z.array(planOperationSchema).max(1_200_000),
  /**
   * Describes further operations, which are generated during the run instead of being listed. A client sends
   * its listed operations after these.
   */
  traffic: trafficSchema.optional(),
  /** Set if the operations and capacities are a sample of a larger workload. The origin has its real size. */
  sampling: samplingSchema.optional(),
  /**
   * Restricts consistency checks to these keys. `of` is the total number of keys. Default: all keys are
   * checked.
   */
  keySample: z.strictObject({ keys: z.array(text).min(1).max(KEYS_MAX), of: z.int().min(1) }).optional(),
  /**
   * Describes the trials: targeted tests of requests, which the system schedules by itself. The plan's
   * operations then have no times. `SystemLoader.planSchema` validates this field.
   */
  trials: opaqueTrials.optional(),
  faults: z.array(faultSchema).max(100_000),
  /**
   * The most machines that may be missing acknowledged data at one time. A fault with `when` ignores its
   * trigger if firing would exceed this limit. Default: no limit.
   */
  forgettingMax: z.number().int().min(0).max(1000).optional(),
  /** Membership changes. Each waits for the previous one to complete, unless its `meanwhile` field is set. */
  changes: z.array(planChangeSchema).max(1000).optional(),
  /** Swarm testing: this seed's intensity for each fault kind, from 0 (off) to 1. For information only. */
  swarm: z.record(name, probability).optional(),
  /** The probability of each enabled detour: a rare code path that is forced until the faults end. */
  detours: z.record(z.string().min(1).max(128), probability).optional(),
  /**
   * Set if the run is a measurement. Clients then incur network latency when they call a machine other than
   * their own. In an open loop, they send each operation when it is due, even if earlier ones have not ended.
   */
  measurement: z.enum(["open-loop", "closed-loop"]).optional(),
  /**
   * The times at which the faults first cause more data loss, or more clock error, than the system is meant
   * to tolerate. Guarantees that assume these limits are not required from then on.
   */
  overBudget: z
    .strictObject({ forgettingFromMs: millis.optional(), clocksFromMs: millis.optional() })
    .optional(),
  /** The start of the measurement window. */
  measuredFromMs: millis.optional(),
  /** The system's startup time, by which all other times have been shifted. For information only. */
  startupMs: millis.optional(),
  phases: z.strictObject({
    /** Faults may be active until this time. Then all of them end. */
    healMs: millis,
    /**
     * The system may take until this time to recover. Operations that are called later must find a recovered
     * system.
     */
    settleMs: millis,
    endMs: millis,
  }),
  /**
   * Enables the liveness check, and makes the times of `phases` lower bounds. When the faults end, a quorum
   * must make progress. Then the run waits until the system is quiescent, and retries final reads that fail.
   * Operations planned after `healMs` are delayed to match.
   */
  progress: z
    .strictObject({
      /** The time limit for each phase of the liveness check. */
      limitMs: millis,
      /**
       * The minimum time for which machines outside a healthy quorum stay faulty during the liveness check.
       * If omitted, only the reads at the end of the run must succeed.
       */
      keepMs: millis.optional(),
    })
    .optional(),
  /**
   * How accurate the system may assume wall clocks to be: the errors of all of them, over the whole run, lie
   * in a band of this width around the true time. Default: 0.
   */
  clockSkewMs: millis.optional(),
  /**
   * The maximum drift of monotonic clocks that the system may assume for relative TTLs, in parts per million.
   * Default: 0.
   */
  clockDriftPpm: z.number().min(0).max(200_000).optional(),
  /** Intervals and durations of the system, by its own names for them. Default: those of the system. */
  timing: z.record(z.string().min(1).max(64), millis).optional(),
  /** Thresholds of the system, by its own names for them. Default: those of the system. */
  thresholds: z.record(z.string().min(1).max(64), thresholdSchema).optional(),
  /** The drawn parameters of the policy. Those that `policy` itself sets take precedence. */
  parameters: z.record(z.string().min(1).max(64), z.int().min(0)).optional(),
  /**
   * Further options for every node, from a deployed configuration. The workload never reaches the `limits`
   * given here.
   */
  nodeOptions: z
    .strictObject({
      limits: z.record(z.string().min(1).max(64), z.int().min(1)).optional(),
      ttlJitter: probability.optional(),
      eviction: z.literal("lru").optional(),
    })
    .optional(),
  /** The invariants to check: names, or paths of the user's files. */
  invariants: z.array(text),
  /**
   * Which of the system's monitors check its internal state during the run: `all` (the default), or only the
   * `basic` ones.
   */
  monitors: z.enum(["all", "basic"]).optional(),
  /** A factor for the number of events that the run may fire before it fails as a runaway. Default: 1. */
  eventBudget: eventBudgetSchema.optional(),
  /** The opt-in simulator behaviours that apply to this plan. Default: none. */
  rules: z.array(ruleSchema).optional(),
  /**
   * Random choices that are fixed by hand. Maps each choice's identity to a quantile in [0, 1), which
   * overrides the value drawn from the seed.
   */
  choices: z.record(z.string(), z.number().min(0).lt(1)).optional(),
  /**
   * Where all other choices come from: the seed (`drawn`, the default), or the mildest outcome of each (0).
   */
  otherChoices: z.enum(["drawn", "mildest"]).optional(),
  /**
   * The scheduling strategy. With PCT, message delays follow link priorities that change `depth` - 1 times.
   * Default: independent delays.
   */
  strategy: z.strictObject({ kind: z.literal("pct"), depth: z.int().min(1).max(100) }).optional(),
  /**
   * The bounds of the scenario that apply to the policy, such as `availability >= 99%`. The run does not
   * depend on them.
   */
  expect: z.array(text).optional(),
  /**
   * The failure that the plan showed when it was saved. A regression has it in `regression`. Only a run
   * with `trials` depends on it.
   */
  failure: failureSchema.optional(),
  /** Why this plan is kept as a regression, and its expected result. */
  regression: z
    .strictObject({
      /** `fails` for a defect that the simulator must keep finding, `passes` for one that must not return. */
      expected: z.enum(["fails", "passes"]),
      ...failureSchema.shape,
      /**
       * If the plan itself does not violate the invariant, how many variations of it to try. Default: as for
       * any saved failure, or 0 without `foundBy`.
       */
      variations: z.int().min(0).max(10_000).optional(),
    })
    .optional(),
});

/** Whether the machines keep anything on disks. A user's system may, and a built-in one with a journal. */
export function hasDisks({ cluster, system }: Pick<Plan, "cluster" | "system">): boolean {
  return cluster.durability === "journal" || isSubjectFile(system);
}

/** Returns the cluster settings that decide which data a fault destroys. */
export function faultyClusterOf({ cluster }: Pick<Plan, "cluster">): FaultyCluster {
  return { machines: cluster.machines, durability: cluster.durability ?? "memory" };
}

/**
 * The faults that are certain to happen. The other faults wait for a trigger, and happen only if the system
 * can survive them then.
 */
export function certainFaults({
  faults,
  forgettingMax,
}: Pick<Plan, "faults" | "forgettingMax">): Plan["faults"] {
  return forgettingMax === undefined ? faults : faults.filter(({ when }) => when === undefined);
}

/**
 * Whether the plan has no client activity before `settleMs`, when the reads that check the final state begin.
 */
export function hasOnlyFinalReads({
  operations,
  traffic,
  phases,
  faults,
}: Pick<Plan, "operations" | "traffic" | "phases" | "faults">): boolean {
  if (faults.some(sendsOperations)) return false;
  return traffic === undefined && operations.every(({ atMs }) => atMs >= phases.settleMs);
}

/** Makes each phase end at its planned time, for measurements and for enumerating interleavings. */
export function withFixedPhases(given: Plan): Plan {
  const { progress: _, ...plan } = given;
  return plan;
}

export type Plan = z.infer<typeof planSchema>;
export type PlanRegression = NonNullable<Plan["regression"]>;
export type SavedFailure = z.infer<typeof failureSchema>;
export type FailureOrigin = z.infer<typeof originOfFailureSchema>;
export type FailureKind = NonNullable<SavedFailure["kind"]>;
export type PlanChange = NonNullable<Plan["changes"]>[number];
export type PlanOperation = z.infer<typeof planOperationSchema>;
export { callName as callNameSchema, name as nameSchema, thresholdSchema };
