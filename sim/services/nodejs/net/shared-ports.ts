/**
 * The shared ports of `node:cluster`. The primary listens, and distributes connections to the workers
 * round-robin.
 */
import type { Server } from "node:net";
import type { Listening, Socket, SocketsPort } from "../../../engine/world/sockets/port.ts";
import type { ProgramInstance } from "../program-instance.ts";

type Listen = SocketsPort["listen"];

/**
 * For each cluster worker: the `listen` function that its servers use, and a hook that is called with each
 * server.
 */
export const clusterWorkers = new WeakMap<
  ProgramInstance,
  { readonly listen: Listen; adopt(server: Server): void }
>();

interface SharedPort {
  readonly listening: Listening;
  /** The workers' accept callbacks. The first one gets the next connection. */
  readonly accepts: Set<(socket: Socket) => void>;
}

/** @returns a factory that creates the `listen` function for one worker */
export function createSharedPorts(primary: ProgramInstance): () => Listen {
  const ports = new Map<string, SharedPort>();
  return () => {
    const used = new Set<string>();
    return (at, accept) => {
      // The n-th server that each worker opens on port 0 shares one port, so a worker's repeated keys get a
      // `+` suffix.
      let key = `${at.address} ${at.port}`;
      while (used.has(key)) key += "+";
      const accepts = ports.get(key)?.accepts ?? new Set();
      const listening =
        ports.get(key)?.listening ??
        primary.machine.sockets.listen(at, (socket) => {
          const [next = accept] = accepts;
          accepts.delete(next);
          accepts.add(next);
          next(socket);
        });
      if (typeof listening === "string") return listening;
      ports.set(key, { listening, accepts: accepts.add(accept) });
      used.add(key);
      return {
        at: listening.at,
        close() {
          used.delete(key);
          accepts.delete(accept);
          if (accepts.size === 0 && ports.delete(key)) listening.close();
        },
      };
    };
  };
}
