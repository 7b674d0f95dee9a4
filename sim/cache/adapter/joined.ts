/**
 * Starts nodes as a program that calls `joinCluster` would: they know seed addresses, but not the members.
 */
import { readClusterOptions } from "../../../src/cluster/cluster-options.ts";
import { type ClusterCache, startMember } from "../../../src/cluster/member.ts";
import type { Problem } from "../../../src/cluster/problems.ts";
import { NO_HOOKS } from "../../../src/base/hooks.ts";
import type { CacheOptions, Disk } from "../../../src/index.ts";
import type { Transport } from "../../../src/wire/transport/transport.ts";
import { membersAtFirst } from "../../engine/contract/members.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { SystemNote } from "../../engine/contract/system-note.ts";
import type { MachineEnv, NetworkPort } from "../../engine/world/machines/machine-env.ts";
import { createSimulatedSockets } from "./sockets.ts";
import { zonesOf } from "./cache-members.ts";
import { corrupts, hasFault } from "./uses.ts";

const PORT = 7400;

/**
 * How soon a departed member is removed in plans where machines come and go. In production this takes
 * minutes.
 */
export const REMOVE_AFTER_MS = 2000;
const STRANGER_MS = 1000;

/** A proxy for the node's peer transport, which exists only after the node has found its cluster. */
interface Relay extends NetworkPort {
  readonly lead: (transport: Transport) => void;
}

export function createRelay({ network: { self, peers } }: MachineEnv): Relay {
  let transport: Transport | null = null;
  return {
    self,
    peers,
    lead(found) {
      transport = found;
    },
    send: (to, frame) => transport?.send(to, frame),
    onFrame: (receive) => transport?.onFrame(receive),
    onReset: (callback) => transport?.onReset(callback),
  };
}

/**
 * Problems that must never occur between nodes with equal options, unique names and reasonably accurate
 * clocks.
 */
const NEVER: ReadonlySet<string> = new Set<Problem["code"]>([
  "wrong-secret",
  "other-cluster",
  "other-options",
  "incompatible",
  "name-taken",
  "clock-off",
]);

/** Whether the reported problem is a false alarm that would mislead an operator. */
function isNone({ code }: Problem, plan: Plan): boolean {
  if (code === "other-cluster" && hasFault(plan, "foreign-disk")) return false;
  // A corrupted handshake can look like a wrong secret.
  return NEVER.has(code) && !(code === "wrong-secret" && corrupts(plan));
}

/** Records a false alarm, which makes the run violate `no-unhandled-rejection`. */
function noteMistake(machine: MachineEnv, { code, message }: Problem): void {
  const survived = `it reported a problem that is none: ${message}`;
  const note = { type: "problem", operation: null, edge: null, data: { code, survived }, survived };
  machine.journal(note satisfies SystemNote);
}

/** Resolves when the node belongs to the cluster and has caught up. */
export function join(
  machine: MachineEnv,
  options: CacheOptions,
  plan: Plan,
  disk: Disk | undefined,
): Promise<ClusterCache> {
  const { replication } = plan.cluster;
  const comeAndGo = plan.changes !== undefined || hasFault(plan, "new-name");
  const { transport: _, members: __, clock, ...cache } = options;
  const relay = machine.network as Relay;
  const read = readClusterOptions(
    {
      ...cache,
      clock,
      disk,
      listen: PORT,
      members: membersAtFirst(plan).map((name) => `${name}:${PORT}`),
      // Found the cluster with as few nodes as possible, so that the others have to join it.
      expect: replication,
      replication,
      name: machine.newName ?? machine.id,
      zone: zonesOf(plan).get(machine.id),
      secret: "simulated",
      sockets: createSimulatedSockets(machine.sockets),
      onProblem(problem) {
        if (isNone(problem, plan)) noteMistake(machine, problem);
      },
      ...(comeAndGo && {
        removeAfterMs: REMOVE_AFTER_MS,
        hooks: {
          ...(options.hooks ?? NO_HOOKS),
          sizes: { strangerMs: STRANGER_MS, ...options.hooks?.sizes },
        },
      }),
    },
    null,
  );
  return startMember({
    ...read,
    watch(transport) {
      relay.lead(transport);
      return {
        ...transport,
        send: (to, frame) => relay.send(to, frame),
        onFrame: (receive) => relay.onFrame(receive),
        onReset: (callback) => relay.onReset(callback),
      };
    },
  });
}
