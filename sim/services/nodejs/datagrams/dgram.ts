/** `node:dgram` for a simulated program. It uses Node's real socket class with a simulated handle. */
import dgram from "node:dgram";
import { changedModule } from "../changed-module.ts";
import { hiddenOf, setOwner } from "../internals.ts";
import type { ProgramInstance } from "../program-instance.ts";
import { UdpHandle } from "./udp-handle.ts";

interface NativeHandle {
  readonly lookup: object;
  close(): void;
}

/** The private state of a `dgram.Socket`. */
interface State {
  handle: NativeHandle | null;
}

export function createDgram(instance: ProgramInstance): typeof dgram {
  function withHandle(socket: dgram.Socket): dgram.Socket {
    const state = hiddenOf<State>(socket, "state symbol");
    const { handle: native } = state;
    // An abort signal may already have closed the socket.
    if (native === null) return socket;
    const handle = new UdpHandle(instance);
    setOwner(handle, socket);
    state.handle = Object.assign(handle, { lookup: native.lookup });
    native.close();
    return socket;
  }

  const Socket = new Proxy(dgram.Socket, {
    construct: (target, args, newTarget) =>
      withHandle(Reflect.construct(target, args, newTarget as () => void) as dgram.Socket),
  });
  const createSocket = (...args: Parameters<typeof dgram.createSocket>): dgram.Socket =>
    withHandle(dgram.createSocket(...args));
  return changedModule(dgram, { Socket, createSocket });
}
