/** The simulator's own connection to an installed server, for use while the server has clients. */
import { type ServerAccess, UnavailableError } from "../store-access.ts";
import type { Gateway } from "./gateway.ts";
import type { ServerProcess } from "./server-process.ts";
import type { ServerConnection } from "./connection.ts";

/**
 * How far one query may advance the server's clock beyond its machine's, for example to reach a lock timeout.
 */
const AHEAD_US_MAX = 200_000;

export interface RunningServer {
  readonly process: ServerProcess;
  readonly gateway: Gateway;
}

/** @param running returns the currently running server, if there is one */
export function createOwnConnection(
  running: () => RunningServer | undefined,
): Required<Pick<ServerAccess, "use" | "close">> {
  let open: (RunningServer & { readonly connection: ServerConnection }) | null = null;

  function close(): void {
    // After a restart, the server may have reused this connection's id, so close it only if the server is the
    // same.
    if (open !== null && open.gateway === running()?.gateway) open.connection.close();
    open = null;
  }

  return {
    close,
    use(work) {
      const server = running();
      server?.gateway.step();
      if (server?.process.exitCode !== null || !server.process.isReady)
        throw new UnavailableError("it is down");
      const { process, gateway } = server;
      if (open?.gateway !== gateway || open.connection.isClosed?.() === true) close();
      const isNew = open === null;
      const { connection } = (open ??= { ...server, connection: process.connect() });
      try {
        return work((bytes, isComplete = () => true) => {
          const limitUs = process.monoUs + AHEAD_US_MAX;
          const answer = connection.ask(bytes, (all) => isComplete(all) || process.deadlineUs > limitUs);
          if (!isComplete(answer)) throw new UnavailableError("it does not answer");
          return answer;
        }, isNew);
      } catch (error) {
        close();
        throw error;
      } finally {
        gateway.stepAfterUse();
      }
    },
  };
}
