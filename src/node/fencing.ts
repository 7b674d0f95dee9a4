/** Decides when to fence absent nodes, and gets the present ones to do it together. `Fence` explains why that is safe. */
import { EffectInterruptedError, EffectTimeoutError } from "@phyxius/effect";
import { type Configuration, epochsBetween, FLUSH_EPOCHS } from "../base/configuration.ts";
import { CacheError } from "../base/errors.ts";
import type { Json } from "../base/messages.ts";
import type { PolicyParameters } from "../base/policy-parameters.ts";
import type { OperationHost } from "../operations/host.ts";
import type { Policy } from "../policies/policy.ts";
import type { Fence } from "../replication/membership/fence.ts";
import { hasMissedChanges } from "../replication/membership/kept-keys.ts";
import { majorityOf } from "../replication/membership/placement.ts";
import type { Reconfiguration } from "../replication/membership/reconfiguration.ts";
import type { BackgroundKit } from "../replication/repair/background.ts";
import { barrierNodesOf } from "../replication/repair/barrier.ts";
import { reportDiscard } from "./report-discard.ts";

interface FencingParts extends Pick<OperationHost, "operations" | "questions"> {
  readonly policy: Policy;
  readonly fence: Fence;
  readonly reconfiguration: Reconfiguration;
}

const TOPIC = "cache.fence";
const STATUS_TOPIC = "cache.fence.status";
/** A fenced node has to copy everything again, so it is spared until stubs and tombstones take this share of their capacity. */
const STUB_SHARE = 2 / 3;
/**
 * In units of `healthMs`. Without eviction, a nearly full store reaches that share with a few tombstones, so a node also gets this long
 * to restart.
 */
const PATIENCE = 5;
/** After this time, the change watchdog completes the change. */
const CHANGE_MS = 10_000;

/** How many members may be fenced. They discard their records, which must not cost a write that the policy guarantees to keep. */
function absentMaxOf(policy: Policy, replication: number, parameters: PolicyParameters): number {
  const failsOver = policy.handover?.(replication, parameters).isBestEffort === true;
  const mayLoseWrites =
    policy.promisesOf?.(parameters, replication).includes("acknowledged-writes-survive") === false;
  return failsOver || mayLoseWrites ? Infinity : policy.faultBudget.ownersLost(replication, parameters);
}

function reportIfDiscarding(kit: BackgroundKit, next: Configuration): void {
  const { configuration } = kit.membership;
  const records = kit.state.deref().records.size;
  const missedOnlyFlushes = epochsBetween(configuration, next) % FLUSH_EPOCHS === 0;
  if (records === 0 || missedOnlyFlushes || !hasMissedChanges(configuration, next)) return;
  const detail =
    "this node was fenced or missed several membership changes while it was away, so it copies the data from its peers again";
  reportDiscard(kit, { reason: "fenced", records, detail });
}

/** Call the result in every repair round. */
export function createFencing(kit: BackgroundKit, parts: FencingParts): () => void {
  const { self, state, store, clock, timing, membership, handover, incarnations, catchUp, hints } = kit;
  const { fence, operations, questions, reconfiguration, policy } = parts;
  const { replication } = membership;
  const absentMax = absentMaxOf(policy, replication, kit.parameters);
  const patienceMs = store.evicts ? 0 : PATIENCE * timing.healthMs;
  let absentSinceMs: number | null = null;
  let isRunning = false;
  let notBeforeMs = -Infinity;

  // A node that is back stays suspected until a whole health round has seen it.
  fence.onLift(() => (notBeforeMs = clock.now().monoMs + 2 * timing.healthMs));
  membership.onLeave((next) => {
    if (!membership.mayBeFencedIn(next)) return;
    // The others may have forgotten the records that replaced these hints.
    hints.keepFor(() => false);
    reportIfDiscarding(kit, next);
  });
  // Nodes must agree only on who is present. The proposer may be the only one that remembers an absent non-member.
  questions.onAsk(TOPIC, (proposed): Json => {
    const group = presentGroup();
    if (group === null || JSON.stringify(group) !== JSON.stringify(proposed)) return "declined";
    fence.raise(group);
    return fence.seal() === null ? "raised" : "sealed";
  });
  questions.onAsk(STATUS_TOPIC, (group): Json => {
    if (JSON.stringify(group) !== JSON.stringify(fence.group())) return "lifted";
    return isAnyAbsent() ? "needed" : "kept";
  });

  const responds = (node: string): boolean =>
    !incarnations.isDown(node) && state.deref().nodes.get(node)?.isSuspected !== true;
  const awaitedNodes = (): readonly string[] => barrierNodesOf(kit);
  const isAnyAbsent = (): boolean => !awaitedNodes().every(responds);

  /** The nodes that respond, if they can write and change members by themselves. */
  function presentGroup(): readonly string[] | null {
    if (!catchUp.isDone() || clock.now().monoMs < notBeforeMs) return null;
    const group = [self, ...awaitedNodes().filter(responds)].sort();
    const members = membership.configuration.members.map(({ id }) => id);
    const absent = members.filter((id) => !group.includes(id));
    const isEnough =
      handover.canSpare(absent) &&
      members.length - absent.length >= Math.max(handover.takersNeeded(), majorityOf(members.length)) &&
      absent.length <= absentMax;
    return isEnough ? group : null;
  }

  async function seal(): Promise<void> {
    for (let group = presentGroup(); group !== null && isAnyAbsent(); group = presentGroup()) {
      const { epoch, members } = membership.configuration;
      const proposed = group;
      const responses = await Promise.all(group.map((node) => questions.askAside(node, TOPIC, proposed)));
      if (responses.includes("declined") || !responses.includes("raised")) return;
      // Another node is making the changes.
      if (membership.epoch !== epoch || reconfiguration.isPending()) return;
      await operations.aside(CHANGE_MS, (context) =>
        reconfiguration.change(context, { from: members, to: members, drained: [] }),
      );
      if (fence.seal() !== null) kit.hooks.sometimes("fenced");
    }
  }

  /**
   * This node misses nobody, so it keeps its fence only for a node that does. Otherwise its barriers could wait for a fence that
   * restarted nodes have no reason to raise.
   */
  async function liftUnlessNeeded(group: readonly string[]): Promise<void> {
    const wasSealed = fence.seal() !== null;
    let isNeeded = false;
    try {
      const statuses = await Promise.all(group.map((node) => questions.askAside(node, STATUS_TOPIC, group)));
      isNeeded = statuses.includes("needed") && !(wasSealed && statuses.includes("lifted"));
    } finally {
      if (!isNeeded && fence.group() === group) fence.lift();
    }
  }

  function isDue(): boolean {
    const { monoMs } = clock.now();
    absentSinceMs ??= monoMs;
    if (monoMs < absentSinceMs + patienceMs) return false;
    if (store.stubShare() >= STUB_SHARE) return true;
    // A non-member has nothing to copy again, so there is no reason to spare it.
    return fence.hasWaitingBarrier && membership.others.every(responds);
  }

  function run(task: Promise<void>): void {
    isRunning = true;
    void task
      .catch((error: unknown) => {
        // A node is silent, runs an earlier release, or stops. The next round tries again.
        if (![CacheError, EffectTimeoutError, EffectInterruptedError].some((kind) => error instanceof kind))
          throw error;
      })
      .finally(() => (isRunning = false));
  }

  return () => {
    const group = fence.group();
    if (isRunning) return;
    if (isAnyAbsent()) {
      if (isDue()) run(seal());
    } else {
      absentSinceMs = null;
      if (group !== null) run(liftUnlessNeeded(group));
    }
  };
}
