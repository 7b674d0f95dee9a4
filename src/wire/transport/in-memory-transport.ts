/**
 * A network within one process: for trying the cache out, for tests, and for programs that want several caches to
 * share one store.
 *
 * Frames arrive in order, one turn of the promise queue after they were sent, or `latencyMs` later by the clock.
 * Nothing is lost but what cannot arrive: a node that has left, a link that is cut.
 */
import { type Clock, createSystemClock, ms } from "@phyxius/clock";
import { InvalidArgumentError } from "../../base/errors.ts";
import { describe, didYouMean, requireOptions } from "../../base/names.ts";
import type { Transport } from "./transport.ts";

export interface InMemoryNetworkOptions {
  /** The names of all nodes that may ever join. */
  readonly nodes: readonly string[];
  /** By which `latencyMs` pass; that of the system by default. */
  readonly clock?: Clock | undefined;
  /** How long frames take, in whole milliseconds each way; 0 by default. */
  readonly latencyMs?: number | undefined;
}

export interface InMemoryNetwork {
  /** The node's end of the network. Joining again is a restart: what was under way to its former incarnation is lost. */
  join(node: string): Transport;
  /** The node is gone: its peers are notified, and so is any node that sends to it from now on. */
  leave(node: string): void;
  /** Cuts every link between the two groups, in both directions; silently, as a partition does. */
  cut(group: readonly string[], others: readonly string[]): void;
  /** Mends every link. */
  heal(): void;
}

interface Endpoint {
  receive: ((from: string, frame: Uint8Array) => void) | null;
  reset: ((peer: string) => void) | null;
}

/** @throws InvalidArgumentError without the names of the nodes */
export function createInMemoryNetwork(options: InMemoryNetworkOptions): InMemoryNetwork {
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
  const clock = latencyMs === 0 ? null : (options.clock ?? createSystemClock());
  const endpoints = new Map<string, Endpoint>();
  const starts = new Map<string, number>();
  const cutLinks = new Map<string, Set<string>>();

  function later(run: () => void): void {
    if (clock === null) queueMicrotask(run);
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
