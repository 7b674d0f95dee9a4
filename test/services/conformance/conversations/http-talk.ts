/** Clients and servers of conversations over `node:http`. */
import { once } from "node:events";
import type http from "node:http";
import type { AddressInfo, Socket } from "node:net";
import type { Place } from "../conversation.ts";

export const REQUEST = "socket finish response information continue upgrade timeout abort error close";
export const RESPONSE = "data end aborted error close";
const ASKED = "data end aborted error close";
const ANSWER = "finish error close";

export interface Served {
  readonly server: http.Server;
  readonly to: http.RequestOptions;
  /** Closes it, when its connections are over. */
  readonly close: () => Promise<unknown>;
}

export async function serve(
  place: Place,
  answer: http.RequestListener,
  options: http.ServerOptions = {},
): Promise<Served> {
  const sockets: Promise<unknown>[] = [];
  const server = place.http.createServer(options, (request, response) => {
    place.note("server", "request", request.method, request.url, request.headers);
    place.watch("server", request, ASKED);
    place.watch("server", response, ANSWER);
    answer(request, response);
  });
  server.on("connection", (socket: Socket) =>
    sockets.push(new Promise((resolve) => socket.once("close", resolve))),
  );
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  return {
    server,
    to: { host: "127.0.0.1", port: (server.address() as AddressInfo).port },
    async close() {
      const closed = once(server, "close");
      server.close();
      await closed;
      await Promise.all(sockets);
    },
  };
}

/** A request with all that happens to it. */
export function ask(place: Place, options: http.RequestOptions, body?: string): Promise<unknown> {
  const request = place.http.request(options);
  place.watch("client", request, REQUEST);
  request.on("response", (response) => {
    place.note("client", "status", response.statusCode, response.statusMessage, response.headers);
    place.watch("client", response, RESPONSE);
  });
  request.end(body);
  return new Promise((resolve) => request.once("close", resolve));
}

/** One request to a server, which is closed after it. */
export async function talk(
  place: Place,
  answer: http.RequestListener,
  options: http.RequestOptions = {},
  body?: string,
): Promise<void> {
  const { to, close } = await serve(place, answer);
  await ask(place, { ...to, agent: false, ...options }, body);
  await close();
}
