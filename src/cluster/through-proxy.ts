/** Connects through a SOCKS5 proxy (RFC 1928), which also resolves host names. */
import type { Socket } from "node:net";
import { nodeNet } from "../base/lazy-builtins.ts";
import { nameOfEndpoint } from "./endpoints.ts";
import { problemOf } from "./socket-problems.ts";
import { type Endpoint, SocketError, type SocketErrorCode } from "./sockets.ts";

const VERSION = 5;
const NO_PASSWORD = 0;
const CONNECT = 1;
const KIND = { address4: 1, name: 3, address6: 4 };

const PROBLEMS: Readonly<Record<number, readonly [SocketErrorCode, string]>> = {
  2: ["not-allowed", "the proxy does not allow it"],
  3: ["unreachable", "the network is unreachable"],
  4: ["unreachable", "the host is unreachable"],
  5: ["refused", "the connection was refused"],
  6: ["timed-out", "no answer came"],
};

/**
 * Resolves when the proxy has connected to the target.
 *
 * @param limitMs the timeout for the whole connection attempt
 * @param options the socket options for the connection to the proxy
 * @throws SocketError
 */
export async function connectThrough(
  proxy: Endpoint,
  to: Endpoint,
  limitMs: number,
  options: object,
): Promise<Socket> {
  const what = `no connection to ${nameOfEndpoint(to)} through the proxy at ${nameOfEndpoint(proxy)}`;
  const socket = nodeNet().connect({ ...options, host: proxy.host, port: proxy.port });
  const endWaiting = limitWait(socket, limitMs);
  try {
    socket.write(Uint8Array.of(VERSION, 1, NO_PASSWORD));
    const [version, way] = await take(socket, 2);
    if (version !== VERSION) throw new SocketError("failed", `${what}: the proxy does not speak SOCKS5`);
    if (way !== NO_PASSWORD)
      throw new SocketError("not-allowed", `${what}: the proxy requires authentication`);
    socket.write(Buffer.concat([Uint8Array.of(VERSION, CONNECT, 0), addressOf(to)]));
    const [, code = 1, , kind] = await take(socket, 4);
    if (code !== 0) {
      const [problem, why] = PROBLEMS[code] ?? [
        "failed",
        `the proxy rejected the request (SOCKS5 reply ${code})`,
      ];
      throw new SocketError(problem, `${what}: ${why}`);
    }
    // Skip the proxy's bound address and port, which we do not need.
    const length =
      kind === KIND.address4 ? 4 : kind === KIND.address6 ? 16 : ((await take(socket, 1))[0] ?? 0);
    await take(socket, length + 2);
    endWaiting();
    return socket;
  } catch (error) {
    socket.destroy();
    if (error instanceof SocketError) throw error;
    const problem = problemOf(error, what);
    if (problem.code !== "refused") throw problem;
    // Do not report "refused": that would mean that no node runs at the target, but it was the proxy that
    // refused.
    throw new SocketError("unreachable", `${what}: the proxy refuses connections`, error);
  }
}

/** Encodes the target. An IPv6 address is sent as a host name, which most proxies can resolve. */
function addressOf({ host, port }: Endpoint): Uint8Array {
  const name = nodeNet().isIPv4(host)
    ? Uint8Array.of(KIND.address4, ...host.split(".").map(Number))
    : Buffer.concat([Uint8Array.of(KIND.name, Buffer.byteLength(host)), Buffer.from(host)]);
  return Buffer.concat([name, Uint8Array.of(port >> 8, port & 0xff)]);
}

/** Reads exactly `count` bytes, and leaves the rest in the socket for the next reader. */
function take(socket: Socket, count: number): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const over = (): void => {
      socket.off("readable", look).off("error", fail).off("end", end).off("close", end);
    };
    const fail = (error: unknown): void => {
      over();
      reject(error);
    };
    const end = (): void => fail(new Error("the proxy closed the connection"));
    function look(): void {
      const bytes = socket.read(count) as Uint8Array | null;
      if (bytes === null) return;
      over();
      resolve(bytes);
    }
    socket.on("readable", look).on("error", fail).on("end", end).on("close", end);
    look();
  });
}

/**
 * Destroys a socket that does not connect in time. Some hosts accept and never respond, which would leave the
 * socket open forever.
 *
 * @returns a function that cancels the timeout, to call once the connection is established
 */
export function limitWait(socket: Socket, limitMs: number): () => void {
  const late = Object.assign(new Error("no answer came"), { code: "ETIMEDOUT" });
  const limit = setTimeout(() => socket.destroy(late), limitMs).unref();
  const end = (): void => clearTimeout(limit);
  socket.once("close", end);
  return end;
}
