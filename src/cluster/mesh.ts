/**
 * One link between this node and each other one of its cluster, whoever calls first. Links that are gone are made again. What is
 * sent to a node that is not linked soon, or takes nothing, is lost, as with datagrams.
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

/** Peers may have greater limits. What is too long for the cache is refused there, and only that. */
const LENIENCE = 16;

export interface MeshOptions {
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly random: () => number;
  readonly secret: Secret;
  readonly self: Omit<Identity, "wallMs">;
  /** Whom to call. */
  readonly given: readonly Endpoint[];
  readonly frameBytesMax: number;
  /** Wall clocks that are further apart are reported. */
  readonly clockSkewMsMax: number;
  readonly hooks?: Hooks | undefined;
}

export interface MeshListener {
  readonly onMessage: (from: string, message: Uint8Array) => void;
  readonly onNotice: (from: string, notice: Said) => void;
  /** A link is there, for the first time or again: notices that were sent before may be lost. */
  readonly onLinked: (node: string) => void;
  readonly onUnlinked: (node: string) => void;
  /** The incarnation in which the node was met is over for sure. */
  readonly onGone: (node: string) => void;
  readonly onProblem: (problem: Problem) => void;
  /** What came of calls has changed. */
  readonly onCalls: () => void;
}

export interface Mesh {
  /** Takes the connection of somebody who calls. */
  accept(connection: Connection): void;
  send(to: string, message: Uint8Array): void;
  notify(to: string, notice: Said): void;
  /** Every node that was met and not forgotten, in the order of their names. */
  peers(): readonly Peer[];
  isLinked(node: string): boolean;
  calls(): readonly Called[];
  /** A node may be reached there. */
  learn(endpoint: Endpoint): void;
  /** Another node is sure that this incarnation is over. */
  readonly noteEnded: (incarnation: NodeIncarnation) => void;
  /** The node has no part in the cluster any more. */
  forget(node: string): void;
  disconnect(node: string): void;
  stop(): void;
}

export function createMesh(options: MeshOptions, listener: MeshListener): Mesh {
  const { sockets, random, secret, self, frameBytesMax, clockSkewMsMax } = options;
  const clock = inBackground(options.clock);
  const peers = new Map<string, KnownPeer>();
  const early = new EarlyMessages();
  /** Counts beginnings of connections and links: what was there before what. */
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
      // Where it was before says nothing about it.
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
      // The greeting had begun before. A link that nobody looks after would keep the node's name.
      stream.close();
      return;
    }
    let known = peers.get(peer.name);
    if (known === undefined) peers.set(peer.name, (known = new KnownPeer(peer, endpoint)));
    const former = known.link;
    known.link = null;
    former?.close();
    // Learnt while there is no link to it: its former incarnation is over.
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
        // All that was said is said again to whoever is linked anew.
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
    // To know later whether it is gone, this node must have met it at its address.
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
