/** Tracks the peers of a node and their latest notices, and announces this node's own notice to them. */
import type { Configuration } from "../base/configuration.ts";
import type { ControlMessage } from "./control-messages.ts";
import { haveOtherIdentities } from "./identity.ts";
import { isLoopback, nameOfEndpoint, readEndpoint } from "./endpoints.ts";
import { Mesh, type MeshListener, type MeshOptions } from "./mesh.ts";
import { type NodeIncarnation, type Notice, noticeOf } from "./notice.ts";
import type { RecoveryState } from "./recovery.ts";
import type { Endpoint } from "./sockets.ts";

export interface Neighbour {
  readonly life: number;
  /** The latest status notice from the peer's current incarnation, or null until it has sent one. */
  readonly notice: Notice | null;
}

type Trust = "trusted" | "undecided" | "foreign";

/**
 * Decides whether to trust a running peer that has not shown this cluster's id. It is called again until the
 * peer is trusted.
 */
export type PeerScreen = (
  peer: { readonly name: string; readonly configuration: Configuration; readonly wasForeign: boolean },
  linked: ReadonlyMap<string, Neighbour>,
) => Trust;

export interface NeighboursListener extends Pick<MeshListener, "onMessage" | "onGone" | "onProblem"> {
  /**
   * Called when a connection to a peer, a peer's status notice, or the outcome of a connection attempt has
   * changed.
   */
  readonly onChange: () => void;
}

type NeighboursOptions = MeshOptions & Pick<Notice, "isInMemory"> & { readonly recovery: RecoveryState };

export class Neighbours {
  readonly mesh: Mesh;
  private readonly options: NeighboursOptions;
  private readonly listener: NeighboursListener;
  /** This object is mutable, and shared with the mesh so that each handshake sends the current values. */
  private readonly self: MeshOptions["self"] & { clusterId: string | null; isRunning: boolean };
  private readonly heard = new Map<string, Neighbour>();
  private readonly trusted = new Set<string>();
  private readonly ignored = new Map<string, Trust>();
  private screen: PeerScreen | null = null;
  private own: Omit<Notice, "order" | "addresses"> | null = null;
  private sentText = "";
  private order = 0;

  constructor(options: NeighboursOptions, listener: NeighboursListener) {
    this.options = options;
    this.listener = listener;
    this.self = { ...options.self, clusterId: options.self.clusterId ?? null, isRunning: false };
    const meshOptions = { ...options, self: this.self };
    this.mesh = new Mesh(meshOptions, {
      ...listener,
      onMessage: (from, message) => {
        if (this.ignored.size === 0 || !this.ignored.has(from)) listener.onMessage(from, message);
      },
      onNotice: (from, said) => this.onNotice(from, said),
      onLinked: (node) => this.onLinked(node),
      onUnlinked: listener.onChange,
      onCalls: listener.onChange,
    });
  }

  clusterId(): string | null {
    return this.self.clusterId;
  }

  /** Announces this cluster identity from now on, and disconnects the peers that have another one. */
  identify(clusterId: string | null): void {
    if (clusterId === this.self.clusterId) return;
    this.self.clusterId = clusterId;
    this.review();
    this.notify([]);
  }

  /**
   * Sets the function that decides which peers to trust. Untrusted peers count as disconnected, and their
   * messages are dropped.
   */
  screenWith(screen: PeerScreen): void {
    this.screen = screen;
    this.review();
  }

  isIgnored(node: string): boolean {
    return this.ignored.has(node);
  }

  isLinked(node: string): boolean {
    return this.mesh.isLinked(node) && !this.ignored.has(node);
  }

  linked(): ReadonlyMap<string, Neighbour> {
    // Build the map directly, without temporary arrays, because the periodic maintenance calls this method
    // several times per tick.
    const linked = new Map<string, Neighbour>();
    this.heard.forEach((neighbour, node) => {
      if (this.isLinked(node)) linked.set(node, neighbour);
    });
    return linked;
  }

  /**
   * Sets this node's notice. It is sent to all peers if it has changed, and to each peer that links later.
   */
  setNotice(notice: Omit<Notice, "order" | "addresses">): void {
    this.own = notice;
    this.self.isRunning = notice.configuration !== null;
    if (this.ignored.size > 0) this.review();
    this.notify([]);
  }

  amend(part: Pick<Notice, "logPosition">): void {
    this.own &&= { ...this.own, ...part };
    this.notify([]);
  }

  /** The latest notice from the node's most recent known incarnation, even if it is no longer linked. */
  lastOf(node: string): Notice | null {
    return this.heard.get(node)?.notice ?? null;
  }

  /** The incarnation to which this node is linked, or was linked last. */
  lifeOf(node: string): number | undefined {
    return this.heard.get(node)?.life;
  }

  /**
   * Redials the addresses that linked peers report, because an address learned from peers is given up after a
   * while.
   */
  dialReportedAddresses(): void {
    for (const [node, { notice }] of this.heard)
      if (notice !== null && this.isLinked(node)) this.learn(node, notice);
  }

  isOver({ name, life }: NodeIncarnation): boolean {
    const peer = this.mesh.peers().find((known) => known.name === name);
    return peer === undefined || peer.life !== life || peer.isGone;
  }

  /** Drops all state about a node that no longer belongs to the cluster. */
  forget(node: string): void {
    this.mesh.forget(node);
    this.heard.delete(node);
    this.trusted.delete(node);
    this.ignored.delete(node);
  }

  private onNotice(from: string, said: ControlMessage): void {
    const notice = noticeOf(said);
    const before = this.heard.get(from);
    if (notice === null || before === undefined || (before.notice?.order ?? 0) >= notice.order) return;
    this.heard.set(from, { life: before.life, notice });
    this.review();
    if (this.isLinked(from)) this.learn(from, notice);
    this.listener.onChange();
  }

  private onLinked(node: string): void {
    const { life = 0 } = this.mesh.peers().find(({ name }) => name === node) ?? {};
    if (this.heard.get(node)?.life !== life) {
      this.heard.set(node, { life, notice: null });
      this.trusted.delete(node);
      this.ignored.delete(node);
    }
    this.notify([node]);
    this.listener.onChange();
  }

  /**
   * Rechecks each peer's cluster identity. The handshake is not enough, because a node may learn its identity
   * after linking.
   */
  private review(): void {
    for (const [name, { notice }] of this.heard) {
      if (notice === null) continue;
      const { configuration, clusterId } = notice;
      if (haveOtherIdentities(this.self, notice)) {
        this.mesh.disconnect(name);
        this.forget(name);
      } else if (
        this.screen !== null &&
        configuration !== null &&
        !this.trusted.has(name) &&
        this.mesh.isLinked(name)
      ) {
        const peer = { name, configuration, wasForeign: this.ignored.get(name) === "foreign" };
        const isProven = this.self.clusterId !== null && clusterId === this.self.clusterId;
        const trust = isProven
          ? "trusted"
          : this.screen(peer, new Map([...this.heard].filter(([node]) => this.mesh.isLinked(node))));
        if (trust === "trusted") {
          this.trusted.add(name);
          this.ignored.delete(name);
        } else this.ignored.set(name, trust);
      }
    }
  }

  private learn(from: string, { addresses }: Notice): void {
    const sender = this.mesh.peers().find(({ name }) => name === from);
    for (const address of addresses) {
      const endpoint = endpointOf(address);
      if (endpoint === null) continue;
      // A loopback address reported by a remote peer would lead to this machine, not to the node that it
      // means.
      if (!isLoopback(endpoint.host) || isLoopback(sender?.endpoint.host ?? "")) this.mesh.learn(endpoint);
    }
  }

  /**
   * Sends this node's status notice, which includes the addresses of its connected peers. It goes to the
   * given peers, or to all peers if it has changed.
   */
  private notify(nodes: readonly string[]): void {
    if (this.own === null) return;
    const addresses = this.mesh
      .peers()
      .filter(({ isLinked }) => isLinked)
      .map(({ endpoint }) => nameOfEndpoint(endpoint));
    const notice = {
      ...this.own,
      addresses,
      clusterId: this.self.clusterId,
      isInMemory: this.options.isInMemory,
      ...this.options.recovery.announcement(this.self.clusterId),
    };
    const text = JSON.stringify(notice);
    const isNews = text !== this.sentText;
    this.sentText = text;
    const listeners = isNews ? [...this.mesh.peers()].map(({ name }) => name) : nodes;
    if (listeners.length > 0) this.order++;
    for (const node of listeners) this.mesh.notify(node, { ...notice, order: this.order });
  }
}

/**
 * Returns null for an address that is unusable here, such as `[fe80::1%eth0]:7400`, which names an interface
 * of the sender.
 */
function endpointOf(address: string): Endpoint | null {
  try {
    return readEndpoint("address", address, {});
  } catch {
    return null;
  }
}
