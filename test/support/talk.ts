import type { Socket, SocketProblem } from "../../sim/engine/world/sockets/port.ts";
import type { WorldHarness } from "./world-harness.ts";

/** Records what one side of a simulated connection has received. */
export interface MessageTap {
  readonly socket: Socket;
  text: string;
  /** The chunks in which the text arrived. */
  readonly pieces: { readonly atMs: number; readonly text: string }[];
  hasEnded: boolean;
  /** Undefined while the connection is open. */
  closed: { readonly atMs: number; readonly problem: SocketProblem | null } | undefined;
}

export const PORT = 7000;

export function listenTo(registry: WorldHarness, socket: Socket): MessageTap {
  const nowMs = (): number => registry.kernel.nowUs / 1000;
  const ear: MessageTap = { socket, text: "", pieces: [], hasEnded: false, closed: undefined };
  socket.open({
    bytes(bytes) {
      const text = new TextDecoder("latin1").decode(bytes);
      ear.text += text;
      ear.pieces.push({ atMs: nowMs(), text });
    },
    drained() {},
    ended() {
      ear.hasEnded = true;
    },
    closed(problem) {
      ear.closed = { atMs: nowMs(), problem };
    },
  });
  return ear;
}

/** Makes a machine listen on `PORT`, and adds each connection that it accepts to the returned list. */
export function serve(registry: WorldHarness, machine: string, accepted: MessageTap[] = []): MessageTap[] {
  const listening = registry
    .env(machine)
    .sockets.listen({ address: "0.0.0.0", port: PORT }, (socket) =>
      accepted.push(listenTo(registry, socket)),
    );
  if (typeof listening === "string") throw new Error(listening);
  return accepted;
}

/** Connects to a machine by its name, and later calls `told` with the connection or the error. */
export function call(
  registry: WorldHarness,
  from: string,
  to: string,
  told: (ear: MessageTap | SocketProblem) => void,
): void {
  const { sockets } = registry.env(from);
  sockets.lookup(to, (problem, [address]) => {
    if (address === undefined) {
      told(problem ?? "ENOTFOUND");
      return;
    }
    const socket = sockets.connect({ address, port: PORT }, (failed) =>
      told(failed ?? listenTo(registry, socket)),
    );
  });
}

export function say({ socket }: Pick<MessageTap, "socket">, text: string): void {
  socket.write(new TextEncoder().encode(text));
}
