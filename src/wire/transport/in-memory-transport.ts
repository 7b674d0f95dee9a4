/**
 * A network within one process, for trying out the cache, for tests, and for programs that run several nodes.
 *
 * Frames arrive in order, in the next microtask or after `latencyMs`. They are lost only if the receiver has
 * left or the link is cut.
 */
import { type Clock, ms } from "@phyxius/clock";
import { InvalidArgumentError } from "../../base/errors.ts";
import { describe, didYouMean, requireOptions } from "../../base/names.ts";
import type { Transport } from "./transport.ts";
import { createHostClock } from "../../base/host-clock.ts";
import { inMicrotask } from "../../base/timers.ts";

export interface InMemoryNetworkOptions {
  /** The names of all nodes that may ever join. */
  readonly nodes: readonly string[];
  /** The clock that times `latencyMs`. Default: the system clock. */
  readonly clock?: Clock | undefined;
  /** The one-way latency of frames, in whole milliseconds. Default: 0. */
  readonly latencyMs?: number | undefined;
}

export interface InMemoryNetwork {
  /**
   * Returns the node's transport. Joining again is a restart, and frames in flight to the earlier incarnation
   * are lost.
   */
  join(node: string): Transport;
  /** Removes the node. Its peers get a connection reset now, and whenever they send to it. */
  leave(node: string): void;
  /** Silently cuts every link between the two groups in both directions, like a network partition. */
  cut(group: readonly string[], others: readonly string[]): void;
  /** Restores all links. */
  heal(): void;
}

interface Endpoint {
  receive: ((from: string, frame: Uint8Array) => void) | null;
  reset: ((peer: string) => void) | null;
}

function requireNetworkOptions(options: InMemoryNetworkOptions): void {
  requireOptions("", options, ["nodes", "clock", "latencyMs"]);
  const { nodes, latencyMs = 0 } = options ?? {};
  if (!Array.isArray(nodes) || nodes.some((node) => typeof node !== "string")) {
    const expected = 'the names of all nodes, such as ["n1", "n2", "n3"]';
    throw new InvalidArgumentError(
      "invalid-options",
      `option nodes: expected ${expected}, got ${describe(nodes)}`,
    );
  }
  if (!Number.isInteger(latencyMs) || latencyMs < 0) {
    const problem = `option latencyMs: expected whole milliseconds, got ${describe(latencyMs)}`;
    throw new InvalidArgumentError("invalid-options", problem);
  }
}

/** @throws InvalidArgumentError if `nodes` is missing or an option is invalid */
export function createInMemoryNetwork(options: InMemoryNetworkOptions): InMemoryNetwork {
  requireNetworkOptions(options);
  const { nodes, latencyMs = 0 } = options;
  const clock = latencyMs === 0 ? null : (options.clock ?? createHostClock());
  const endpoints = new Map<string, Endpoint>();
  const starts = new Map<string, number>();
  const cutLinks = new Map<string, Set<string>>();

  function later(run: () => void): void {
    if (clock === null) inMicrotask(run);
    else void clock.sleep(ms(latencyMs)).then(run);
  }

  function isCut(from: string, to: string): boolean {
    return cutLinks.get(from)?.has(to) === true;
  }

  function cutLink(from: string, to: string): void {
    const cut = cutLinks.get(from) ?? new Set();
    cutLinks.set(from, cut.add(to));
  }

  function notifyReset(node: string, peer: string): void {
    const endpoint = endpoints.get(node);
    later(() => {
      if (endpoints.get(node) === endpoint && !isCut(peer, node)) endpoint?.reset?.(peer);
    });
  }

  function send(from: string, to: string, frame: Uint8Array): void {
    const sender = endpoints.get(from);
    const addressee = endpoints.get(to);
    later(() => {
      if (isCut(from, to)) return;
      const receiver = endpoints.get(to);
      if (receiver !== undefined) {
        if (addressee === undefined || addressee === receiver) receiver.receive?.(from, frame);
      } else if (endpoints.get(from) === sender) notifyReset(from, to);
    });
  }

  function requireNode(node: string): void {
    if (nodes.includes(node)) return;
    const problem = `"${node}" is not a node of this network; it has ${nodes.join(", ")}`;
    throw new RangeError(problem + didYouMean(node, nodes));
  }

  function requireNodes(group: readonly string[]): void {
    if (!Array.isArray(group)) throw new RangeError(`expected a list of nodes, got ${describe(group)}`);
    group.forEach(requireNode);
  }

  return {
    join(node) {
      requireNode(node);
      const endpoint: Endpoint = { receive: null, reset: null };
      endpoints.set(node, endpoint);
      starts.set(node, (starts.get(node) ?? 0) + 1);
      return {
        self: node,
        peers: nodes.filter((other) => other !== node),
        starts: starts.get(node),
        send(to, frame) {
          if (endpoints.get(node) === endpoint) send(node, to, frame);
        },
        onFrame(receive) {
          endpoint.receive = receive;
        },
        onReset(callback) {
          endpoint.reset = callback;
        },
      };
    },
    leave(node) {
      requireNode(node);
      endpoints.delete(node);
      for (const other of endpoints.keys()) notifyReset(other, node);
    },
    cut(group, others) {
      requireNodes(group);
      requireNodes(others);
      for (const one of group) {
        for (const other of others) {
          cutLink(one, other);
          cutLink(other, one);
        }
      }
    },
    heal: () => cutLinks.clear(),
  };
}
