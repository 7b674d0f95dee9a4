import { existsSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { once } from "node:events";
import type { Conversation, Place } from "../conversation.ts";
import { closed, serve, SOCKET } from "./net-talk.ts";

/** The operating system's own folder on both: a simulated machine begins with nothing in it. */
const PATH = join(tmpdir(), `cache-sim-${process.pid}.sock`);

const failure = async (place: Place, what: string, emitter: NodeJS.EventEmitter): Promise<void> => {
  const [error] = await once(emitter, "error");
  place.note(what, "error", error);
};

/** What a program sees that connects to itself. */
export const oneMachineConversations: Readonly<Record<string, Conversation>> = {
  "who hears of a connection first": async (place) => {
    const { server, to, end } = await serve(place, {}, (socket) => {
      place.note("both", "accepted");
      socket.resume();
    });
    const client = place.net.connect(to, () => {
      place.note("both", "connected");
      // The connection is there already, so the server still serves it.
      server.close();
      client.end();
    });
    client.resume();
    await Promise.all([closed(client), end]);
  },

  "a path in place of a port": async (place) => {
    if (existsSync(PATH)) rmSync(PATH);
    await failure(place, "nobody", place.net.connect(PATH));
    const server = place.http.createServer(({ socket, url }, response) => {
      place.note("server", "asked", url, socket.remoteAddress, socket.remotePort, socket.address());
      response.end("from a file");
    });
    await once(server.listen(PATH), "listening");
    place.note("server", "address", server.address() === PATH);
    await failure(place, "second", place.net.createServer().listen(PATH));
    const request = place.http.get({ socketPath: PATH, path: "/stock", agent: false });
    const [response] = await once(request, "response");
    for await (const chunk of response) place.note("client", "data", chunk);
    server.close();
    await once(server, "close");
    await failure(place, "nobody any more", place.net.connect({ path: PATH }));
    await failure(place, "nobody in no folder", place.net.connect(join(PATH, "nowhere", "socket")));
    await failure(place, "no folder", place.net.createServer().listen(join(PATH, "nowhere", "socket")));
  },

  "a name that is no file": async (place) => {
    // Only Linux has them.
    if (process.platform !== "linux") return;
    const name = `\0cache-sim/${process.pid}`;
    await failure(place, "nobody", place.net.connect(name));
    const server = place.net.createServer((socket) => void socket.end("here"));
    await once(server.listen(name), "listening");
    await failure(place, "second", place.net.createServer().listen(name));
    await closed(place.watch("client", place.net.connect(name), SOCKET));
    await closed(server.close());
    await failure(place, "nobody any more", place.net.connect(name));
  },

  "one port on several addresses": async (place) => {
    const { server, to, end } = await serve(place, {}, (socket) => void socket.end());
    const { port } = to;
    await failure(place, "not there", place.net.connect({ port, host: "127.0.0.2" }));
    const second = place.net
      .createServer((socket) => void socket.end("the second"))
      .listen(port, "127.0.0.2");
    await once(second, "listening");
    const client = place.watch("client", place.net.connect({ port, host: "127.0.0.2" }), SOCKET);
    await closed(client);
    await failure(place, "all", place.net.createServer().listen(port, "0.0.0.0"));
    second.close();
    server.close();
    await Promise.all([closed(second), end]);
  },

  "a server for IPv6 only": async (place) => {
    const server = place.net
      .createServer((socket) => void socket.end())
      .listen({ host: "::", port: 0, ipv6Only: true });
    await once(server, "listening");
    const { port } = server.address() as { readonly port: number };
    await failure(place, "IPv4", place.net.connect({ port, host: "127.0.0.1" }));
    await closed(place.watch("client", place.net.connect({ port, host: "::1" }), SOCKET));
    const other = place.net.createServer().listen(port, "0.0.0.0");
    await once(other, "listening");
    other.close();
    server.close();
    await Promise.all([closed(server), closed(other)]);
  },

  "a client that connects to any address": async (place) => {
    const server = place.net.createServer((socket) => void socket.end("here")).listen(0);
    await once(server, "listening");
    const { port } = server.address() as { readonly port: number };
    for (const host of ["0.0.0.0", "::", "::1", "::ffff:127.0.0.1"]) {
      const client = place.watch("client", place.net.connect({ host, port }), SOCKET);
      client.on("connect", () => place.note("client", "to", client.remoteAddress, client.localAddress));
      await closed(client);
    }
    server.close();
    await once(server, "close");
  },

  "an open file that is no socket": async (place) => {
    await failure(place, "server", place.net.createServer().listen({ fd: 0 }));
  },

  "an end that the client chooses": async (place) => {
    const { server, to, end } = await serve(place, {}, (socket) => {
      place.note("server", "from", socket.remoteAddress);
      socket.resume();
    });
    const client = place.watch("client", place.net.connect({ ...to, localAddress: "127.0.0.1" }), SOCKET);
    client.on("connect", () => client.end());
    await closed(client);
    await failure(
      place,
      "taken",
      place.net.connect({ ...to, localAddress: "127.0.0.1", localPort: to.port }),
    );
    await failure(place, "elsewhere", place.net.connect({ ...to, localAddress: "192.0.2.1" }));
    server.close();
    await end;
  },

  "a port that is taken on all addresses": async (place) => {
    const server = place.net.createServer().listen(0);
    await once(server, "listening");
    const { port } = server.address() as { readonly port: number };
    await failure(place, "second", place.net.createServer().listen(port));
    server.close();
    await once(server, "close");
  },

  "choices that are refused": async ({ net, note }) => {
    for (const options of [{ autoSelectFamily: "yes" }, { localAddress: "odd" }, { localPort: "odd" }]) {
      try {
        net.connect({ port: 1, ...(options as object) });
        note("client", "not refused");
      } catch (error) {
        note("client", "refused", error);
      }
    }
  },
};
