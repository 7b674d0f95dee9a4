/**
 * The two steps of an operation in chain replication: reading from replicas, and committing a record. Either
 * step starts over when the membership epoch changes.
 */
import type { CacheRecord } from "../../base/record.ts";
import { majorityOf } from "../../replication/membership/placement.ts";
import type { Operation } from "../../replication/operation.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import type { QuorumCall } from "../../replication/quorum/quorum-call.ts";
import { fullError } from "../capacity.ts";
import { chainOf, type KeyStatus, readStatus } from "./messages.ts";
import { assertQuorum } from "../assertions.ts";
import type { Probes } from "./probes.ts";
import { policyRequest } from "../../replication/policy-bodies.ts";

const NO_LEASE = "; a replica may be waiting for its lease, which needs a majority of the members";
const STUCK =
  "; the write did not get through the chain: look at the links between its replicas, and at their disks";

type WriteEnd = "commit" | "full";

export type Choose = (chain: readonly string[]) => string;

export interface Requests {
  /**
   * Reads the key's status from the replica that `choose` picks, or from all replicas. Reads from a majority
   * instead during a membership change, or if the chosen replica is still copying earlier writes from its
   * peers.
   */
  readonly ask: (
    operation: Operation,
    kind: "get" | "version",
    choose: Choose | "all",
  ) => Promise<KeyStatus[]>;
  /** Resolves when all replicas hold the record or a newer one. */
  readonly commit: (operation: Operation, record: CacheRecord) => Promise<void>;
  /** Called when the tail has acknowledged a write of this node, or a full replica has rejected it. */
  readonly onEnd: (request: number, end: WriteEnd) => void;
}

export function createRequests(kit: PolicyKit, { diagnose }: Probes): Requests {
  const { membership } = kit;
  const open = new Map<number, (end: WriteEnd) => void>();
  kit.hooks.holds?.("writes in a chain", () => open.size);

  return {
    async ask(operation, kind, choose) {
      const { key } = operation;
      for (let needsMajority = false; ;) {
        const isChanging = membership.configuration.previous !== null;
        needsMajority ||= isChanging;
        const chain = chainOf(membership, key);
        const chosen = choose === "all" ? chain : needsMajority ? undefined : [choose(chain)];
        const targets = isChanging ? undefined : chosen;
        const needed = targets?.length ?? majorityOf(membership.replication);
        const call = kit.gather(operation, {
          targets,
          needed,
          request: policyRequest(kit, kind, key, null, membership.epoch),
          refuses: (reply) => readStatus(reply) === null,
        });
        call.diagnosis = diagnose(key, call.targets, NO_LEASE);
        if ((await unlessMoved(call, call.ended)) !== "complete") continue;
        if (targets === undefined) assertQuorum(kit, operation, call, needed);
        const answers = call.replies.flatMap((reply) => readStatus(reply) ?? []);
        if (isChanging && kind === "get") {
          // During a membership change, a new replica may not yet know which records the old ones have
          // purged. So take the lowest counter among the old replicas and the lowest among the new ones, and
          // use the higher of the two.
          const counter = call.leastOf((reply) => readStatus(reply)?.counter ?? 0);
          return answers.map((held) => ({ ...held, counter }));
        }
        if (choose === "all" || needsMajority || answers.every(({ isWhole }) => isWhole)) return answers;
        needsMajority = true;
      }
    },
    async commit(operation, record) {
      const { key, context } = operation;
      for (;;) {
        const chain = chainOf(membership, key);
        const request = policyRequest(kit, "write", key, record, membership.epoch);
        const ended = new Promise<WriteEnd>((resolve) => open.set(request.request, resolve));
        context.defer(() => void open.delete(request.request));
        const call = kit.gather(operation, {
          targets: chain.slice(0, 1),
          passesThrough: chain.slice(1),
          needed: 1,
          request,
        });
        call.diagnosis = diagnose(key, chain, STUCK);
        const end = await unlessMoved(call, ended);
        if (end === "full") throw fullError(operation, call);
        if (end === null) continue;
        kit.hooks.witness?.confirmed(record);
        return kit.hooks.crashpoint("before-acknowledge");
      }
    },
    onEnd: (request, end) => open.get(request)?.(end),
  };
}

/** Waits for `ended`, then closes the call. Returns null if the epoch changes first. */
async function unlessMoved<End>(call: QuorumCall, ended: Promise<End>): Promise<End | null> {
  const end = await new Promise<End | null>((resolve) => {
    const giveUp = (): void => resolve(null);
    call.whenMoved = giveUp;
    void ended.then(resolve);
  });
  call.abandon();
  return end;
}
