/** The lifecycle of one cluster node: finding its cluster, starting the cache, becoming ready, and leaving. */
import { type Clock, inBackground, ms } from "@phyxius/clock";
import { type Cache, cacheOf } from "../node/cache.ts";
import { nodesOf } from "../base/configuration.ts";
import { createNextIncarnation } from "../replication/membership/incarnation-numbers.ts";
import { describe } from "../base/names.ts";
import { frameBytesMax } from "../wire/frame-bytes.ts";
import type { CacheNode } from "../node/cache-node.ts";
import { createNode } from "../node/node.ts";
import { PARTS } from "../node/parts.ts";
import { withStorageTrouble } from "./storage-trouble.ts";
import { openNode, readJournal, requireOwnLog } from "../node/open-cache.ts";
import type { CacheOptions } from "../node/cache-options.ts";
import { DEFAULT_LIMITS } from "../base/options.ts";
import type { PolicyParameters } from "../base/policy-parameters.ts";
import { invalid, resolveOptions } from "../node/resolve-options.ts";
import type { Transport } from "../wire/transport/transport.ts";
import { WIRE_FORMATS } from "../wire/codec.ts";
import { type ClusterTransport, createClusterTransport } from "./cluster-transport.ts";
import { handoverTimeout, LEAVE_MS } from "./handing-over.ts";
import { createNeighbours } from "./neighbours.ts";
import type { Terms } from "./notice.ts";
import { createProblemReport, type Problem } from "./problems.ts";
import { NO_RECOVERY, RecoveryState } from "./recovery.ts";
import { RecordMap } from "../base/records/record-map.ts";
import { reportDiscard } from "../node/report-discard.ts";
import type { FoundLog } from "../storage/wal/read-log.ts";
import type { Secret } from "./authentication.ts";
import { createLogCheck } from "./check-log.ts";
import { createIdentityKeeper } from "./cluster-identity.ts";
import { createPeerScreen } from "./foreign-peers.ts";
import { createSeeking, type Discovery, PATIENCE_MS, seekCluster } from "./discovery.ts";
import type { Endpoint, Sockets } from "./sockets.ts";
import { createSteps } from "./steps.ts";
import { createMaintenance, LOOK_MS, type Maintenance } from "./maintenance.ts";
import { createWelcome } from "./compatibility.ts";

/** The interval between periodic steps while a node looks for a cluster, and while it runs in one. Events also trigger steps. */
const STEP_MS = { seeking: 50, running: 500 };

const REPORTED_WHILE_STARTING: ReadonlySet<Problem["code"]> = new Set([
  "waiting",
  "clock-off",
  "outdated-log",
]);

/** The options that are passed through to the cache. */
export type MemberCacheOptions = Omit<
  CacheOptions,
  "transport" | "clock" | "members" | "start" | "incarnation" | "replication"
>;

export interface MemberOptions {
  readonly sockets: Sockets;
  readonly clock: Clock;
  /** Must be cryptographically secure if the cluster has a secret. */
  readonly random: () => number;
  readonly cluster: string;
  /** Returns this node's name, which may depend on the port that it listens on. */
  readonly nameAt: (port: number) => string;
  readonly zone: string | null;
  readonly secret: Secret;
  readonly listen: Endpoint;
  /** The address at which peers reach this node, if it differs from the source address of its connections. */
  readonly advertise: Endpoint | null;
  /** The configured addresses to dial. */
  readonly members: readonly Endpoint[];
  readonly expected: number;
  readonly terms: Terms;
  /** The policy's default parameters. */
  readonly usualParameters: PolicyParameters;
  /** Whether the policy keeps serving when a majority of the members is gone. */
  readonly isBestEffort: boolean;
  readonly removeAfterMs: number;
  readonly clockSkewMsMax: number;
  readonly cache: MemberCacheOptions;
  readonly onProblem: (problem: Problem) => void;
  /** Aborts the start. */
  readonly signal?: AbortSignal | undefined;
  /** Wraps the transport, so that a simulation can observe the messages between the cache and its peers. */
  readonly watch?: ((transport: Transport) => Transport) | undefined;
}

export interface ClusterCache extends Cache {
  /** The address on which this node listens for peers. */
  readonly endpoint: Endpoint;
  /**
   * Hands off this node's data to the other members, and then stops it. No acknowledged write is lost.
   * @param options.limitMs the node stops after this time even if the handoff is incomplete. Defaults to 10 s plus 1 s for every
   * 5,000 records, extended up to tenfold while the peers are still copying.
   */
  leave(options?: { readonly limitMs?: number | undefined }): Promise<void>;
}

interface Running {
  readonly cache: Cache;
  readonly node: CacheNode;
  readonly maintenance: Maintenance;
}

/** Resolves when the node is ready to serve requests: it belongs to a cluster and has caught up. */
export async function startMember(
  options: MemberOptions,
  recovery = new RecoveryState(NO_RECOVERY),
): Promise<ClusterCache> {
  for (;;) {
    const member = await tryToJoin(options, recovery);
    if (member !== null) return member;
    const message =
      "the members of the cluster have stopped and lost their data, so this node looks for a new cluster";
    options.onProblem({ code: "members", address: null, message });
  }
}

/** Resolves to null, with the node stopped, if its cluster has ceased to exist before the node was ready. */
async function tryToJoin(options: MemberOptions, recovery: RecoveryState): Promise<ClusterCache | null> {
  const { sockets, random, zone, terms, members, signal, isBestEffort } = options;
  const clock = inBackground(options.clock);
  const { disk } = options.cache;
  let found =
    disk === undefined ? null : await readJournal(disk, terms.replication, { ...options.cache, clock });
  let running: Running | null = null;
  let transport: ClusterTransport | null = null;
  const steps = createSteps(clock);

  const notify = createProblemReport(clock, (problem) => {
    const { code, address, message } = problem;
    options.onProblem(problem);
    running?.node.emit({
      type: "cache.cluster.problem",
      operation: null,
      problem: code,
      address,
      error: message,
    });
  });

  function report(problem: Problem): void {
    // Other problems are not reported during startup. A rejection is named when the node gives up, or reports what it is waiting
    // for.
    if (running !== null || REPORTED_WHILE_STARTING.has(problem.code)) notify(problem);
  }

  const { keyBytesMax = DEFAULT_LIMITS.keyBytesMax, valueBytesMax = DEFAULT_LIMITS.valueBytesMax } =
    options.cache.limits ?? {};
  const listener = await sockets.listen(options.listen, (connection) => neighbours.mesh.accept(connection));
  const { port } = listener.endpoint;
  const name = options.nameAt(port);
  const self = { name, life: createNextIncarnation(name, clock)(0) };
  const neighbours = createNeighbours(
    {
      sockets,
      clock,
      random,
      secret: options.secret,
      hooks: options.cache.hooks,
      self: {
        cluster: options.cluster,
        clusterId: found?.life?.cluster?.id ?? null,
        ...self,
        // An advertised address without a port inherits the `listen` port, which may be 0. Use the actual port then.
        address: { host: options.advertise?.host ?? null, port: options.advertise?.port || port },
        wire: [WIRE_FORMATS[0]?.version ?? 0, WIRE_FORMATS.at(-1)?.version ?? 0],
      },
      given: members,
      isInMemory: disk === undefined,
      recovery,
      frameBytesMax: frameBytesMax({ keyBytesMax, valueBytesMax }),
      clockSkewMsMax: options.clockSkewMsMax,
    },
    {
      onMessage: (from, message) => transport?.receive(from, message),
      onGone: (node) => transport?.noteGone(node, true),
      onProblem: report,
      onChange: steps.soon,
    },
  );

  async function end(): Promise<void> {
    steps.stop();
    running?.maintenance.stop();
    await running?.cache.stop();
    neighbours.mesh.stop();
    await listener.close();
  }

  async function leave(
    { maintenance, node }: Pick<Running, "maintenance" | "node">,
    limitMs?: number,
  ): Promise<void> {
    const alone = "this node has stopped without having handed over what it held: no other member is there";
    const late = (afterMs: number): string =>
      `this node has stopped after ${afterMs} ms without having handed over all that it held`;
    const message = await Promise.race([
      maintenance.leave().then((isTaken) => (isTaken ? null : alone)),
      limitMs === undefined
        ? handoverTimeout(clock, node).then(late)
        : clock.sleep(ms(limitMs)).then(() => late(limitMs)),
    ]);
    if (message !== null) report({ code: "members", address: null, message });
  }

  function createSearch(): () => Discovery | null {
    const seeking = {
      ...options,
      clock,
      self,
      hasJournal: found !== null,
      neighbours,
      recovery,
      onProblem: report,
    };
    const life = found?.life ?? null;
    if (life === null || life.membership === null) return createSeeking(seeking);
    requireOwnLog(life, name);
    const { configuration } = life.membership;
    return createLogCheck(seeking, {
      life,
      configuration,
      isDamaged: found?.status === "damaged",
      isBestEffort,
    });
  }

  async function run({ configuration, founders, isFirst, clusterId, defect }: Discovery): Promise<Running> {
    const marking = recovery.enter(clusterId, neighbours.linked(), clusterId === neighbours.clusterId());
    neighbours.identify(clusterId);
    neighbours.screenWith(createPeerScreen(name, () => running?.cache.members() ?? configuration, notify));
    if (marking !== null) await marking;
    const discard = defect && { ...defect, records: found?.records.size ?? 0 };
    if (discard !== undefined && found?.status === "damaged") await disk?.keepDamaged?.();
    if (discard !== undefined) found = emptyLog();
    const identity = createIdentityKeeper({ clock, random, self, neighbours }, found?.life?.cluster);
    const others = nodesOf(configuration).filter((node) => node !== name);
    transport = createClusterTransport(name, others, neighbours.mesh);
    const given: CacheOptions = {
      ...options.cache,
      transport: options.watch?.(transport) ?? transport,
      clock: options.clock,
      members: configuration,
      replication: terms.replication,
    };
    // Only a founder starts as new. Any other node with an empty disk may have lost an earlier log, so it rejoins.
    const start = founders.some((founder) => founder.name === name && founder.life === self.life)
      ? "new"
      : "rejoin";
    const resolved = resolveOptions(given);
    const opened =
      found === null
        ? { resolved, node: createNode(given, resolved), log: null }
        : await openNode(PARTS, { ...given, ...(found.life === null && { start }) }, found, identity.stamp);
    // Release the loaded log, which would otherwise keep every replaced record in memory.
    found = null;
    if (discard !== undefined) reportDiscard(opened.node, discard);
    const members = configuration.members.map(({ id }) => id);
    opened.node.emit({ type: "cache.cluster.joined", operation: null, members, isFounder: isFirst });
    const cache = cacheOf(PARTS, opened.node, opened.resolved);
    const maintenance = createMaintenance({
      clock,
      random,
      self,
      zone,
      terms,
      usualParameters: options.usualParameters,
      founders,
      cache,
      node: opened.node,
      log: opened.log,
      identity,
      neighbours,
      transport,
      removeAfterMs: options.removeAfterMs,
      graceMs: opened.resolved.timing.graceMs,
      isBestEffort,
      onProblem: report,
    });
    return { cache, node: opened.node, maintenance };
  }

  try {
    const hasLog = (found?.life ?? null) !== null;
    const startedMs = clock.now().monoMs;
    steps.begin(STEP_MS.seeking);
    const { cache, maintenance, node } = (running = await run(await seekCluster(createSearch(), steps)));
    steps.take(() => maintenance.step(), STEP_MS.running);
    // Close the links when the node fails, so that its peers do not consider it alive.
    node.subscriptions.subscribe(() => void end(), { type: "cache.node.failed" });
    const isBypassed = (peer: string): boolean =>
      isBestEffort && (node.state.deref().nodes.get(peer)?.status ?? "healthy") !== "healthy";
    // A node without a log starts this quiet period only now, so that the short wait after founding causes no warning.
    const quietUntilMs = (hasLog ? startedMs : clock.now().monoMs) + PATIENCE_MS.first;
    if (
      !(await untilReady(
        maintenance,
        () => recovery.whyIncomplete(neighbours.linked(), isBypassed),
        createWelcome(clock, neighbours.mesh),
        clock,
        (problem) => report(withStorageTrouble(problem, node.state.deref().stats)),
        signal,
        quietUntilMs,
      ))
    ) {
      await end();
      return null;
    }

    let ending: Promise<void> | null = null;
    const stop = (): Promise<void> => (ending ??= end());
    return {
      ...cache,
      endpoint: listener.endpoint,
      stop,
      async leave({ limitMs } = {}) {
        if (limitMs !== undefined && !Number.isInteger(limitMs))
          throw invalid("limitMs", describe(limitMs), "whole milliseconds");
        await leave({ maintenance, node }, limitMs);
        await stop();
      },
    };
  } catch (error) {
    // Leave properly after an abort. Otherwise the peers would wait for a member that never returns, and two such members would
    // block them.
    if (signal?.aborted === true && running !== null) await leave(running, LEAVE_MS);
    await end();
    throw error;
  }
}

function emptyLog(): FoundLog {
  return {
    status: "none",
    life: null,
    records: RecordMap.of(),
    votes: new Set(),
    droppedBytes: 0,
    problem: null,
  };
}

/**
 * Resolves to true when the node is ready, or to false if it can never become ready in this cluster.
 * @param requireWelcome throws if the peers keep rejecting this node
 */
async function untilReady(
  maintenance: Maintenance,
  whyRecovering: () => string | null,
  requireWelcome: () => void,
  clock: Clock,
  report: (problem: Problem) => void,
  signal: AbortSignal | undefined,
  quietUntilMs: number,
): Promise<boolean> {
  let reported: string | null = null;
  for (;;) {
    const why = maintenance.whyNotReady() ?? whyRecovering();
    signal?.throwIfAborted();
    if (why === null) return true;
    if (maintenance.mustStartOver()) return false;
    requireWelcome();
    if (why !== reported && clock.now().monoMs >= quietUntilMs) {
      reported = why;
      report({ code: "waiting", address: null, message: `this node cannot be asked yet: ${why}` });
    }
    await clock.sleep(LOOK_MS);
  }
}
