import type { System } from "../../sim/engine/contract/system.ts";
import type { NetworkPort } from "../../sim/engine/world/machines/machine-env.ts";
import type { Socket, SocketReader } from "../../sim/engine/world/sockets/port.ts";
import { toySystem } from "./toy-system.ts";

const PORT = 1;
const LINE_END = 10;

/** Splits the incoming bytes into lines. */
function reader(take: (line: Uint8Array) => void): SocketReader {
  let rest: number[] = [];
  return {
    bytes(bytes) {
      for (const byte of bytes) {
        if (byte !== LINE_END) rest.push(byte);
        else {
          take(Uint8Array.from(rest));
          rest = [];
        }
      }
    },
    drained() {},
    ended() {},
    closed() {},
  };
}

/**
 * The toy system over connections. Each machine connects to the machines whose names sort before its own, and
 * first sends its name.
 */
export const connectedToySystem: System = {
  ...toySystem,
  connect({ network: { self, peers }, sockets }): NetworkPort {
    const open = new Map<string, Socket>();
    let receive: (from: string, frame: Uint8Array) => void = () => {};
    const write = (socket: Socket | undefined, frame: Uint8Array): void =>
      socket?.write(Uint8Array.of(...frame, LINE_END));

    sockets.listen({ address: "", port: PORT }, (socket) => {
      let peer: string | null = null;
      socket.open(
        reader((line) => {
          if (peer !== null) receive(peer, line);
          else open.set((peer = new TextDecoder().decode(line)), socket);
        }),
      );
    });
    for (const peer of peers.filter((other) => other < self)) {
      sockets.lookup(peer, (_problem, [address]) => {
        const socket = sockets.connect({ address: address as string, port: PORT }, () => {
          socket.open(reader((line) => receive(peer, line)));
        });
        write(socket, new TextEncoder().encode(self));
        open.set(peer, socket);
      });
    }
    return {
      self,
      peers,
      send: (to, frame) => write(open.get(to), frame),
      onFrame(told) {
        receive = told;
      },
      onReset() {},
    };
  },
};
