/** Clients and servers of conversations over `node:net`. */
import { once } from "node:events";
import type net from "node:net";
import type { Place } from "../conversation.ts";

export const SOCKET = "lookup connect ready data end timeout drain finish error close";

export const closed = (...emitters: readonly (net.Socket | net.Server)[]): Promise<unknown> =>
  Promise.all(emitters.map((emitter) => new Promise((resolve) => emitter.once("close", resolve))));

export interface Served {
  readonly server: net.Server;
  readonly to: { readonly host: string; readonly port: number };
  /** The server and all its connections are closed. */
  readonly end: Promise<unknown>;
}

/** A server on a port of its own, and how to reach it. */
export async function serve(
  { net, watch }: Place,
  options: net.ServerOpts,
  serveOne: (socket: net.Socket) => void,
): Promise<Served> {
  const accepted: Promise<unknown>[] = [];
  const server = net.createServer(options, (socket) => {
    accepted.push(closed(socket));
    const side = accepted.length === 1 ? "server" : `server, connection ${accepted.length}`;
    serveOne(watch(side, socket, SOCKET));
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const end = closed(server).then(() => Promise.all(accepted));
  return { server, end, to: { host: "127.0.0.1", port: (server.address() as net.AddressInfo).port } };
}

/** All that connects to a server and its own sockets are closed. */
export async function talk(
  place: Place,
  options: net.ServerOpts,
  serveOne: (socket: net.Socket) => void,
  ask: (client: net.Socket) => void,
  own: net.SocketConstructorOpts = {},
): Promise<void> {
  const { server, to, end } = await serve(place, options, (socket) => {
    server.close();
    serveOne(socket);
  });
  const client = place.watch("client", new place.net.Socket(own), SOCKET);
  const all = Promise.all([closed(client), end]);
  client.connect(to);
  ask(client);
  await all;
}
