/** Tracks the peers of a node and their latest notices, and announces this node's own notice to them. */
import type { Configuration } from "../base/configuration.ts";
import { haveOtherIdentities } from "./identity.ts";
import { isLoopback, nameOfEndpoint, readEndpoint } from "./endpoints.ts";
import { createMesh, type Mesh, type MeshListener, type MeshOptions } from "./mesh.ts";
import { type NodeIncarnation, type Notice, noticeOf } from "./notice.ts";
import type { RecoveryState } from "./recovery.ts";
import type { Endpoint } from "./sockets.ts";

export interface Neighbour {
  readonly life: number;
  /** The latest notice from this incarnation, or null until it has sent one. */
  readonly notice: Notice | null;
}

type Trust = "trusted" | "undecided" | "foreign";

/** Decides whether to trust a running peer that has not proved this cluster's identity. Repeated until the peer is trusted. */
export type PeerScreen = (
  peer: { readonly name: string; readonly configuration: Configuration; readonly wasForeign: boolean },
  linked: ReadonlyMap<string, Neighbour>,
) => Trust;

export interface Neighbours {
  readonly mesh: Mesh;
  clusterId(): string | null;
  /** Announces this cluster identity from now on, and disconnects the peers that have another one. */
  identify(clusterId: string | null): void;
  /** From now on, peers that the screen does not trust count as unlinked, and their messages are dropped. */
  screenWith(screen: PeerScreen): void;
  isIgnored(node: string): boolean;
  isLinked(node: string): boolean;
  /** Changes part of this node's last notice. */
  amend(part: Pick<Notice, "logPosition">): void;
  /** The peers that are linked and not ignored, by name. */
  linked(): ReadonlyMap<string, Neighbour>;
  /** Sets this node's notice. It is sent to all peers if it has changed, and to each peer that links later. */
  say(notice: Omit<Notice, "order" | "addresses">): void;
  /** The latest notice from the node's most recent known incarnation, even if it is no longer linked. */
  lastOf(node: string): Notice | null;
  /** Redials the addresses that linked peers report, because an address learned from peers is given up after a while. */
  callHeardOf(): void;
  /** Whether it is certain that the incarnation has ended. */
  readonly isOver: (incarnation: NodeIncarnation) => boolean;
  /** Drops all state about a node that no longer belongs to the cluster. */
  forget(node: string): void;
}

export interface NeighboursListener extends Pick<MeshListener, "onMessage" | "onGone" | "onProblem"> {
  /** Called when a link, a notice or the outcome of a call has changed. */
  readonly onChange: () => void;
}

export function createNeighbours(
  options: MeshOptions & Pick<Notice, "isInMemory"> & { readonly recovery: RecoveryState },
  listener: NeighboursListener,
): Neighbours {
  const heard = new Map<string, Neighbour>();
  let own: Omit<Notice, "order" | "addresses"> | null = null;
  let said = "";
  let order = 0;
  /** This object is mutable, and shared with the mesh so that each handshake sends the current values. */
  const self = { ...options.self, clusterId: options.self.clusterId ?? null, isRunning: false };
  let screen: PeerScreen | null = null;
  const trusted = new Set<string>();
  const ignored = new Map<string, Trust>();

  const meshOptions = { ...options, self };
  const mesh = createMesh(meshOptions, {
    ...listener,
    onMessage(from, message) {
      if (ignored.size === 0 || !ignored.has(from)) listener.onMessage(from, message);
    },
    onNotice(from, said) {
      const notice = noticeOf(said);
      const before = heard.get(from);
      if (notice === null || before === undefined || (before.notice?.order ?? 0) >= notice.order) return;
      heard.set(from, { life: before.life, notice });
      review();
      if (isLinked(from)) learn(from, notice);
      listener.onChange();
    },
    onLinked(node) {
      const { life = 0 } = mesh.peers().find(({ name }) => name === node) ?? {};
      if (heard.get(node)?.life !== life) {
        heard.set(node, { life, notice: null });
        trusted.delete(node);
        ignored.delete(node);
      }
      notify([node]);
      listener.onChange();
    },
    onUnlinked: listener.onChange,
    onCalls: listener.onChange,
  });

  function isLinked(node: string): boolean {
    return mesh.isLinked(node) && !ignored.has(node);
  }

  function forget(node: string): void {
    mesh.forget(node);
    heard.delete(node);
    trusted.delete(node);
    ignored.delete(node);
  }

  /** Rechecks each peer's cluster identity. The handshake is not enough, because a node may learn its identity after linking. */
  function review(): void {
    for (const [name, { notice }] of heard) {
      if (notice === null) continue;
      const { configuration, clusterId } = notice;
      if (haveOtherIdentities(self, notice)) {
        mesh.disconnect(name);
        forget(name);
      } else if (screen !== null && configuration !== null && !trusted.has(name) && mesh.isLinked(name)) {
        const peer = { name, configuration, wasForeign: ignored.get(name) === "foreign" };
        const isProven = self.clusterId !== null && clusterId === self.clusterId;
        const trust = isProven
          ? "trusted"
          : screen(peer, new Map([...heard].filter(([node]) => mesh.isLinked(node))));
        if (trust === "trusted") {
          trusted.add(name);
          ignored.delete(name);
        } else ignored.set(name, trust);
      }
    }
  }

  function learn(from: string, { addresses }: Notice): void {
    const sender = mesh.peers().find(({ name }) => name === from);
    for (const address of addresses) {
      const endpoint = endpointOf(address);
      if (endpoint === null) continue;
      // A loopback address reported by a remote peer would lead to this machine, not to the node that it means.
      if (!isLoopback(endpoint.host) || isLoopback(sender?.endpoint.host ?? "")) mesh.learn(endpoint);
    }
  }

  /** Sends this node's notice to the given peers, or to all peers if it has changed. It lists the linked peers' addresses. */
  function notify(nodes: readonly string[]): void {
    if (own === null) return;
    const addresses = mesh
      .peers()
      .filter(({ isLinked }) => isLinked)
      .map(({ endpoint }) => nameOfEndpoint(endpoint));
    const notice = {
      ...own,
      addresses,
      clusterId: self.clusterId,
      isInMemory: options.isInMemory,
      ...options.recovery.announcement(self.clusterId),
    };
    const text = JSON.stringify(notice);
    const isNews = text !== said;
    said = text;
    const listeners = isNews ? [...mesh.peers()].map(({ name }) => name) : nodes;
    if (listeners.length > 0) order++;
    for (const node of listeners) mesh.notify(node, { ...notice, order });
  }

  return {
    mesh,
    clusterId: () => self.clusterId,
    identify(clusterId) {
      if (clusterId === self.clusterId) return;
      self.clusterId = clusterId;
      review();
      notify([]);
    },
    screenWith(given) {
      screen = given;
      review();
    },
    isIgnored: (node) => ignored.has(node),
    isLinked,
    linked() {
      // Maintenance calls this several times a tick, so it avoids temporary arrays.
      const linked = new Map<string, Neighbour>();
      heard.forEach((neighbour, node) => {
        if (isLinked(node)) linked.set(node, neighbour);
      });
      return linked;
    },
    say(notice) {
      own = notice;
      self.isRunning = notice.configuration !== null;
      if (ignored.size > 0) review();
      notify([]);
    },
    amend(part) {
      own &&= { ...own, ...part };
      notify([]);
    },
    lastOf: (node) => heard.get(node)?.notice ?? null,
    callHeardOf() {
      for (const [node, { notice }] of heard) if (notice !== null && isLinked(node)) learn(node, notice);
    },
    isOver({ name, life }) {
      const peer = mesh.peers().find((known) => known.name === name);
      return peer === undefined || peer.life !== life || peer.isGone;
    },
    forget,
  };
}

/** Returns null for an address that is unusable here, such as `[fe80::1%eth0]:7400`, which names an interface of the sender. */
function endpointOf(address: string): Endpoint | null {
  try {
    return readEndpoint("address", address, {});
  } catch {
    return null;
  }
}
