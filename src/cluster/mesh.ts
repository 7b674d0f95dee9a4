/**
 * Maintains one link between this node and each peer, whichever side calls first, and reconnects lost links. Delivery is best
 * effort: a message is dropped if its peer is not linked soon, or is not reading.
 */
import { type Clock, inBackground } from "@phyxius/clock";
import type { Hooks } from "../base/hooks.ts";
import type { Secret } from "./authentication.ts";
import { type Called, createCalls } from "./calls.ts";
import { EarlyMessages } from "./early-messages.ts";
import { nameOfEndpoint } from "./endpoints.ts";
import type { FrameStream } from "./frame-stream.ts";
import type { Identity } from "./identity.ts";
import { KnownPeer, type Peer } from "./known-peer.ts";
import { Link, TICK_MS } from "./link.ts";
import { createMeetings } from "./meetings.ts";
import type { NodeIncarnation } from "./notice.ts";
import type { Problem } from "./problems.ts";
import { readNotice, type Said, sayNotice } from "./control-messages.ts";
import type { Connection, Endpoint, Sockets } from "./sockets.ts";

/**
 * Accept frames this many times our own limit, because peers may have higher limits. The cache then rejects only the oversized
 * message.
 */
const LENIENCE = 16;

export interface MeshOptions {
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly random: () => number;
  readonly secret: Secret;
  readonly self: Omit<Identity, "wallMs">;
  /** The configured addresses to dial. */
  readonly given: readonly Endpoint[];
  readonly frameBytesMax: number;
  /** A peer whose wall clock differs by more than this is reported. */
  readonly clockSkewMsMax: number;
  readonly hooks?: Hooks | undefined;
}

export interface MeshListener {
  readonly onMessage: (from: string, message: Uint8Array) => void;
  readonly onNotice: (from: string, notice: Said) => void;
  /** Called when a link is established or re-established. Notices sent over an earlier link may have been lost. */
  readonly onLinked: (node: string) => void;
  readonly onUnlinked: (node: string) => void;
  /** Called when the peer's last known incarnation has certainly ended. */
  readonly onGone: (node: string) => void;
  readonly onProblem: (problem: Problem) => void;
  /** Called when the outcome of dialing some address has changed. */
  readonly onCalls: () => void;
}

export interface Mesh {
  /** Handles an incoming connection from a peer. */
  accept(connection: Connection): void;
  send(to: string, message: Uint8Array): void;
  notify(to: string, notice: Said): void;
  /** All peers that have been linked and not forgotten since, sorted by name. */
  peers(): readonly Peer[];
  isLinked(node: string): boolean;
  calls(): readonly Called[];
  /** Starts dialing an address at which a node may be reachable. */
  learn(endpoint: Endpoint): void;
  /** Records another node's report that this incarnation has certainly ended. */
  readonly noteEnded: (incarnation: NodeIncarnation) => void;
  /** Drops all state about a node that no longer belongs to the cluster, unless it is still linked. */
  forget(node: string): void;
  disconnect(node: string): void;
  stop(): void;
}

export function createMesh(options: MeshOptions, listener: MeshListener): Mesh {
  const { sockets, random, secret, self, frameBytesMax, clockSkewMsMax } = options;
  const clock = inBackground(options.clock);
  const peers = new Map<string, KnownPeer>();
  const early = new EarlyMessages();
  /** A counter that orders the creation of connections and links. */
  let order = 0;
  let isStopped = false;

  const meetings = createMeetings({
    clock,
    random,
    secret,
    self,
    knownAs: (name) => peers.get(name),
    nextPlace: () => ++order,
    onMet: takeLink,
    onProblem: listener.onProblem,
    hooks: options.hooks,
  });

  const calls = createCalls({
    sockets,
    clock,
    random,
    given: options.given,
    isLinked,
    talk: meetings.talk,
    onGone(node, endpoint) {
      const last = peers.get(node)?.endpoint;
      // A refused connection at one of the peer's former addresses does not show that it is gone.
      if (last !== undefined && nameOfEndpoint(last) === nameOfEndpoint(endpoint)) noteGone(node);
    },
    onChange: () => listener.onCalls(),
  });

  function isLinked(node: string): boolean {
    return (peers.get(node)?.link ?? null) !== null;
  }

  function noteGone(node: string): void {
    const peer = peers.get(node);
    if (peer === undefined || peer.isGone || peer.link !== null) return;
    peer.isGone = true;
    listener.onGone(node);
  }

  function takeLink(peer: Identity, aheadMs: number, stream: FrameStream, endpoint: Endpoint): void {
    if (isStopped) {
      // The handshake began before the stop. An unattended link would make the peer think that this node's name is still in use.
      stream.close();
      return;
    }
    let known = peers.get(peer.name);
    if (known === undefined) peers.set(peer.name, (known = new KnownPeer(peer, endpoint)));
    const former = known.link;
    known.link = null;
    former?.close();
    // A new incarnation means that the old one has ended. This must be recorded now, while the peer has no link.
    if (peer.life !== known.life) noteGone(peer.name);
    known.life = peer.life;
    known.endpoint = endpoint;
    known.isGone = false;
    stream.allow(LENIENCE * frameBytesMax);
    const link = new Link(clock, peer, stream, ++order, frameBytesMax);
    known.link = link;
    link.open({
      onMessage: (message) => listener.onMessage(peer.name, message),
      onNotice(body) {
        const notice = readNotice(body);
        // Close the link on a corrupted notice. The peer resends its notice when it reconnects.
        if (notice === null) link.close();
        else listener.onNotice(peer.name, notice);
      },
      onClose() {
        if (known.link !== link) return;
        known.link = null;
        known.lostMs = clock.now().monoMs;
        calls.recall(peer.name);
        listener.onUnlinked(peer.name);
      },
    });
    // Dial the peer's address too, so that a refused connection there can later show that it is gone.
    calls.noteMet(peer.name, endpoint);
    if (Math.abs(aheadMs) > clockSkewMsMax) reportClock(peer, aheadMs, endpoint);
    listener.onLinked(peer.name);
    for (const message of early.take(peer.name)) link.send(message);
  }

  function reportClock({ name }: Identity, aheadMs: number, endpoint: Endpoint): void {
    const apart = `${(Math.abs(aheadMs) / 1000).toFixed(1)} s ${aheadMs > 0 ? "ahead of" : "behind"}`;
    const address = nameOfEndpoint(endpoint);
    const message = `the clock of "${name}" at ${address} is ${apart} that of this machine: set both by a time service`;
    listener.onProblem({ code: "clock-off", address, message });
  }

  const ticks = clock.interval(TICK_MS, () => {
    early.tick();
    for (const { link } of peers.values()) link?.tick();
  });

  return {
    accept: meetings.accept,
    isLinked,
    send(to, message) {
      const link = peers.get(to)?.link ?? null;
      if (link === null) early.add(to, message);
      else link.send(message);
    },
    notify(to, notice) {
      const stream = peers.get(to)?.link?.stream;
      if (stream !== undefined) sayNotice(stream, notice);
    },
    peers: () =>
      [...peers.values()]
        .map((peer) => peer.asSeenAt(clock.now().monoMs))
        .sort((a, b) => (a.name < b.name ? -1 : 1)),
    calls: () => calls.report(),
    learn: (endpoint) => calls.learn(endpoint),
    noteEnded({ name, life }) {
      if (peers.get(name)?.life === life) noteGone(name);
    },
    disconnect: (node) => peers.get(node)?.link?.close(),
    forget(node) {
      if (isLinked(node)) return;
      peers.delete(node);
      calls.forget(node);
    },
    stop() {
      isStopped = true;
      ticks.cancel();
      calls.stop();
      meetings.stop();
      for (const { link } of peers.values()) link?.close();
    },
  };
}
