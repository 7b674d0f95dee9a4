/** The ports of a cluster. Its primary listens, and hands connections to the workers in turn. */
import type { Server } from "node:net";
import type { Listening, Socket, SocketsPort } from "../../../engine/world/sockets/port.ts";
import type { ProgramInstance } from "../program-instance.ts";

type Listen = SocketsPort["listen"];

/** How the servers of a cluster's worker listen, and who hears of them. */
export const clusterWorkers = new WeakMap<
  ProgramInstance,
  { readonly listen: Listen; adopt(server: Server): void }
>();

interface SharedPort {
  readonly listening: Listening;
  /** Whose turn is next comes first. */
  readonly accepts: Set<(socket: Socket) => void>;
}

/** @returns makes the function `listen` of one worker */
export function createSharedPorts(primary: ProgramInstance): () => Listen {
  const ports = new Map<string, SharedPort>();
  return () => {
    const used = new Set<string>();
    return (at, accept) => {
      // The n-th server of each worker that asks for port 0 gets the same port.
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
