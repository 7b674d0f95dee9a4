/** The server's side of SOCKS5 (RFC 1928), as far as programs need it to connect: no passwords, no UDP. */
import type { Socket } from "node:net";
import type { SocketAddress, SocketProblem } from "../../engine/world/sockets/port.ts";

const VERSION = 5;
const NO_PASSWORD = 0;
const CONNECT = 1;
const KIND = { address4: 1, name: 3, address6: 4 };

const CODES: Readonly<Partial<Record<SocketProblem, number>>> = {
  ECONNREFUSED: 5,
  ENOTFOUND: 4,
  EAI_AGAIN: 4,
  ETIMEDOUT: 6,
};
const FAILED = 1;

/**
 * Reads a SOCKS5 CONNECT request, and returns its destination. Null if the program sends something else, or
 * closes the connection.
 */
export async function readSocksRequest(socket: Socket): Promise<SocketAddress | null> {
  const [version, ways = 0] = await take(socket, 2);
  if (version !== VERSION) return null;
  await take(socket, ways);
  socket.write(Uint8Array.of(VERSION, NO_PASSWORD));
  const [, command, , kind] = await take(socket, 4);
  if (command !== CONNECT) return null;
  const address = await readAddress(socket, kind);
  const [high = 0, low = 0] = await take(socket, 2);
  return address === null ? null : { address, port: 256 * high + low };
}

/** Sends the SOCKS5 reply. `problem` is null if the connection was established. */
export function answerSocksRequest(socket: Socket, problem: SocketProblem | null): void {
  const code = problem === null ? 0 : (CODES[problem] ?? FAILED);
  socket.write(Uint8Array.of(VERSION, code, 0, KIND.address4, 0, 0, 0, 0, 0, 0));
}

async function readAddress(socket: Socket, kind: number | undefined): Promise<string | null> {
  if (kind === KIND.address4) return [...(await take(socket, 4))].join(".");
  if (kind !== KIND.name) return null;
  const [length = 0] = await take(socket, 1);
  return Buffer.from(await take(socket, length)).toString();
}

/** Reads exactly `count` bytes. Returns no bytes if the connection ends first. */
function take(socket: Socket, count: number): Promise<Uint8Array> {
  return new Promise((resolve) => {
    function settle(bytes: Uint8Array): void {
      socket.off("readable", look).off("close", end).off("end", end);
      resolve(bytes);
    }
    const end = (): void => settle(new Uint8Array(0));
    function look(): void {
      const bytes = count === 0 ? new Uint8Array(0) : (socket.read(count) as Uint8Array | null);
      if (bytes !== null) settle(bytes);
    }
    socket.on("readable", look).on("close", end).on("end", end);
    look();
  });
}
