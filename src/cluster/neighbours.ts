/** The other nodes of a cluster, and what each says of itself. */
import { isLoopback, nameOfEndpoint, readEndpoint } from "./endpoints.ts";
import { createMesh, type Mesh, type MeshListener, type MeshOptions } from "./mesh.ts";
import { type NodeIncarnation, type Notice, noticeOf } from "./notice.ts";
import type { Endpoint } from "./sockets.ts";

export interface Neighbour {
  readonly life: number;
  /** The last one of this incarnation; null until it has said anything. */
  readonly notice: Notice | null;
}

export interface Neighbours {
  readonly mesh: Mesh;
  /** Those that are linked. */
  linked(): ReadonlyMap<string, Neighbour>;
  /** What this node says of itself, to everybody, now and whenever somebody new comes. */
  say(notice: Omit<Notice, "order" | "addresses">): void;
  /** The last that was heard of a node in the incarnation in which it was met last, linked or not. */
  lastOf(node: string): Notice | null;
  /** Calls again where linked nodes have met others: an address that is only heard of is given up after a while. */
  callHeardOf(): void;
  /** Whether it is certain that the incarnation has ended. */
  readonly isOver: (incarnation: NodeIncarnation) => boolean;
  /** The node has no part in the cluster any more. */
  forget(node: string): void;
}

export interface NeighboursListener extends Pick<MeshListener, "onMessage" | "onGone" | "onProblem"> {
  /** There is something to think about. */
  readonly onChange: () => void;
}

export function createNeighbours(options: MeshOptions, listener: NeighboursListener): Neighbours {
  const heard = new Map<string, Neighbour>();
  let own: Omit<Notice, "order" | "addresses"> | null = null;
  let said = "";
  let order = 0;

  const mesh = createMesh(options, {
    ...listener,
    onNotice(from, said) {
      const notice = noticeOf(said);
      const before = heard.get(from);
      if (notice === null || before === undefined || (before.notice?.order ?? 0) >= notice.order) return;
      heard.set(from, { life: before.life, notice });
      learn(from, notice);
      listener.onChange();
    },
    onLinked(node) {
      const { life = 0 } = mesh.peers().find(({ name }) => name === node) ?? {};
      if (heard.get(node)?.life !== life) heard.set(node, { life, notice: null });
      notify([node]);
      listener.onChange();
    },
    onUnlinked: listener.onChange,
    onCalls: listener.onChange,
  });

  function learn(from: string, { addresses }: Notice): void {
    const sender = mesh.peers().find(({ name }) => name === from);
    for (const address of addresses) {
      const endpoint = endpointOf(address);
      if (endpoint === null) continue;
      // Another machine's own address for itself leads to this one.
      if (!isLoopback(endpoint.host) || isLoopback(sender?.endpoint.host ?? "")) mesh.learn(endpoint);
    }
  }

  /** Everybody has to hear of new addresses as well, so each notice has all of them. */
  function notify(nodes: readonly string[]): void {
    if (own === null) return;
    const addresses = mesh
      .peers()
      .filter(({ isLinked }) => isLinked)
      .map(({ endpoint }) => nameOfEndpoint(endpoint));
    const notice = { ...own, addresses };
    const text = JSON.stringify(notice);
    const isNews = text !== said;
    said = text;
    const listeners = isNews ? [...mesh.peers()].map(({ name }) => name) : nodes;
    if (listeners.length > 0) order++;
    for (const node of listeners) mesh.notify(node, { ...notice, order });
  }

  return {
    mesh,
    linked: () => new Map([...heard].filter(([node]) => mesh.isLinked(node))),
    say(notice) {
      own = notice;
      notify([]);
    },
    lastOf: (node) => heard.get(node)?.notice ?? null,
    callHeardOf() {
      for (const [node, { notice }] of heard) if (notice !== null && mesh.isLinked(node)) learn(node, notice);
    },
    isOver({ name, life }) {
      const peer = mesh.peers().find((known) => known.name === name);
      return peer === undefined || peer.life !== life || peer.isGone;
    },
    forget(node) {
      mesh.forget(node);
      heard.delete(node);
    },
  };
}

/** Null for an address that is of no use here: `[fe80::1%eth0]:7400` names an interface of whoever reports it. */
function endpointOf(address: string): Endpoint | null {
  try {
    return readEndpoint("address", address, {});
  } catch {
    return null;
  }
}
