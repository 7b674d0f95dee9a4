/** Fake nodes that have work in flight, report it to barriers, and ignore the requests that a barrier declares finished. */
import { isBarrier, readOver } from "../../../../src/replication/repair/barrier.ts";
import type { Json, PolicyRequest } from "../../../../src/base/messages.ts";
import { must } from "../../workload/api/api-call.ts";
import { SELF, type Stage } from "../harness/fake-peers.ts";
import type { RandomInt } from "../harness/random.ts";
import { headOf } from "./fake-messages.ts";
import type { LinkDelays } from "./link-delays.ts";

export const WORK_MS_MAX = 120;

/** One piece of in-flight work, with the numbers of its first request and, once it has finished, its last. */
interface Work {
  readonly sinceMs: number;
  readonly first: number;
  last: number | null;
}

interface FakeIncarnation {
  readonly node: string;
  readonly incarnation: number;
  /** How far this incarnation's monotonic clock is ahead of the real node's. */
  readonly aheadMs: number;
  readonly works: Work[];
  readonly nextRequest: () => number;
  /** For each incarnation of another node, the highest request number that this one ignores. */
  readonly ignored: Map<FakeIncarnation, number>;
}

export interface FakeWork {
  readonly incarnationOf: (node: string) => number;
  /** Restarts a peer. The real node learns of it immediately if `isReported`, and otherwise from the peer's next reply. */
  readonly restart: (peer: string, isReported: boolean) => void;
  /** Starts a piece of work on a node, which may be the real one. */
  readonly begin: (node: string) => void;
  /** Checks that all work that these nodes started by `untilMs` has finished, and that they all ignore its requests. */
  readonly mustBeOver: (nodes: readonly string[], untilMs: number) => void;
}

export function playWork(pick: RandomInt, stage: Stage, linkDelays: LinkDelays): FakeWork {
  const { delaysOf } = linkDelays;
  const { kit, after, nowMs, deliver } = stage;
  const own: FakeIncarnation = {
    node: SELF,
    incarnation: 1,
    aheadMs: 0,
    works: [],
    nextRequest: () => kit.rpc.nextRequest(),
    ignored: new Map(),
  };
  const incarnations = [own, ...kit.peers.map((peer) => drawIncarnation(pick, peer, 1))];
  const latestOf = (node: string): FakeIncarnation =>
    incarnations.findLast((incarnation) => incarnation.node === node) as FakeIncarnation;
  const find = (node: string, incarnation: number): FakeIncarnation | undefined =>
    incarnations.find(
      (nodeIncarnation) => nodeIncarnation.node === node && nodeIncarnation.incarnation === incarnation,
    );

  function begin(node: string): void {
    const incarnation = latestOf(node);
    const work: Work = { sinceMs: nowMs(), first: incarnation.nextRequest(), last: null };
    const end = incarnation === own ? kit.underWay.begin(work.sinceMs) : null;
    incarnation.works.push(work);
    after(1 + pick(WORK_MS_MAX), () => ((work.last = incarnation.nextRequest()), end?.()));
  }

  function answerOf(nodeIncarnation: FakeIncarnation, { body }: PolicyRequest): Json {
    if (body === null) {
      if (pick(3) === 0) begin(nodeIncarnation.node);
      const oldest = nodeIncarnation.works.find(({ last }) => last === null);
      const sinceMs = oldest === undefined ? null : oldest.sinceMs + nodeIncarnation.aheadMs;
      return {
        nowMs: nowMs() + nodeIncarnation.aheadMs,
        sinceMs,
        lastRequest: nodeIncarnation.nextRequest(),
      };
    }
    for (const { node, incarnation, request } of readOver(body) ?? []) {
      const other = find(node, incarnation) as FakeIncarnation;
      const isAwaited = other.works.some(({ first, last }) => last === null && first <= request);
      must(
        !isAwaited,
        `the node told ${nodeIncarnation.node} to ignore a request that ${node} still waited for`,
      );
      nodeIncarnation.ignored.set(other, Math.max(request, nodeIncarnation.ignored.get(other) ?? 0));
    }
    return true;
  }

  function hear(peer: string, request: PolicyRequest): void {
    const incarnation = latestOf(peer);
    const reply = {
      ...headOf(request, incarnation.incarnation),
      record: null,
      body: answerOf(incarnation, request),
    };
    for (const delayMs of delaysOf(peer))
      after(delayMs, () => deliver(peer, { type: "policy-reply", ...reply }));
    const restartsSoon = reply.body === true && !linkDelays.isCalm && pick(8) === 0;
    if (restartsSoon) after(1 + pick(10), () => void (linkDelays.silent.has(peer) || restart(peer, true)));
  }

  function restart(peer: string, isReported: boolean): void {
    const incarnation = latestOf(peer).incarnation + 1;
    incarnations.push(drawIncarnation(pick, peer, incarnation));
    if (isReported) deliver(peer, { type: "ping", incarnation, request: 0 });
  }

  function ignoredBy(nodeIncarnation: FakeIncarnation, other: FakeIncarnation): number {
    if (nodeIncarnation !== own) return nodeIncarnation.ignored.get(other) ?? 0;
    const { incarnation = 0, request = 0 } = kit.rpc.ignoredOf(other.node) ?? {};
    return incarnation === other.incarnation ? request : 0;
  }

  stage.onSend((to, message) => {
    if (message.type !== "policy" || !isBarrier(message)) return;
    for (const delayMs of delaysOf(to)) after(delayMs, () => hear(to, message));
  });

  return {
    begin,
    incarnationOf: (node) => latestOf(node).incarnation,
    restart,
    mustBeOver(nodes, untilMs) {
      const known = nodes.map((node) => find(node, kit.incarnations.latestOf(node)) as FakeIncarnation);
      for (const incarnation of known) {
        for (const { last } of incarnation.works.filter(({ sinceMs }) => sinceMs <= untilMs)) {
          must(
            last !== null,
            `the node dropped a record while older work of ${incarnation.node} was under way`,
          );
          const heeding = known.find(
            (other) => other !== incarnation && ignoredBy(other, incarnation) < (last ?? 0),
          );
          must(
            heeding === undefined,
            `the node dropped a record while ${heeding?.node} would take an older request of ${incarnation.node}`,
          );
        }
      }
    },
  };
}

function drawIncarnation(pick: RandomInt, node: string, incarnation: number): FakeIncarnation {
  let requests = 0;
  return {
    node,
    incarnation,
    aheadMs: pick(3) * pick(100_000),
    works: [],
    nextRequest: () => ++requests,
    ignored: new Map(),
  };
}
