import { once } from "node:events";
import type { Conversation } from "../conversation.ts";
import { closed, serve, SOCKET, talk } from "./net-talk.ts";

export const netConversations: Readonly<Record<string, Conversation>> = {
  "an echo, ended by the client": (place) =>
    talk(
      place,
      {},
      (socket) => socket.pipe(socket),
      (client) => {
        client.write("hello");
        client.once("data", () => client.end());
      },
    ),

  "a greeting, ended by the server": (place) =>
    talk(
      place,
      {},
      (socket) => {
        socket.resume();
        socket.end("bye");
      },
      () => {},
    ),

  "a server that goes on after the client's end": (place) =>
    talk(
      place,
      { allowHalfOpen: true },
      (socket) => {
        socket.resume().on("end", () => {
          socket.write("still here");
          place.timers.setTimeout(() => socket.end(", and gone"), 20);
        });
      },
      (client) => client.end("question"),
    ),

  "a server that goes on after a client that is gone": (place) =>
    talk(
      place,
      { allowHalfOpen: true },
      (socket) => {
        const write = (text: string): void =>
          void socket.write(text, (error) => place.note("server", "written", text, error));
        socket.resume().on("end", () => {
          place.timers.setTimeout(() => write("first"), 20);
          place.timers.setTimeout(() => {
            place.note("server", "has not noticed", socket.writable);
            write("second");
          }, 50);
        });
      },
      (client) => client.on("connect", () => client.destroy()),
    ),

  "a client that goes on after the server's end": (place) =>
    talk(
      place,
      {},
      (socket) => {
        socket.resume();
        socket.end("no more from here");
      },
      (client) => {
        client.on("end", () => {
          place.note("client", "state", client.readyState, client.writable);
          client.end("but from here");
        });
      },
      { allowHalfOpen: true },
    ),

  "nobody listens": async (place) => {
    const { server, to, end } = await serve(place, {}, () => {});
    server.close();
    await end;
    const client = place.watch("client", place.net.connect(to), SOCKET);
    await closed(client);
    place.note("client", "state", client.destroyed, client.connecting, client.readyState);
  },

  "a client that is destroyed": (place) =>
    talk(
      place,
      {},
      (socket) => socket.resume(),
      (client) => client.on("connect", () => client.destroy()),
    ),

  "a client that is destroyed with an error": (place) =>
    talk(
      place,
      {},
      (socket) => socket.resume(),
      (client) => client.on("connect", () => client.destroy(new Error("enough"))),
    ),

  "a client that is destroyed while it connects": async (place) => {
    const { server, to, end } = await serve(place, {}, () => {});
    const client = place.watch("client", place.net.connect(to), SOCKET);
    place.note("client", "state", client.connecting, client.pending, client.readyState);
    client.destroy();
    await closed(client);
    server.close();
    await end;
  },

  "a client that resets": (place) =>
    talk(
      place,
      {},
      (socket) => socket.resume(),
      (client) => client.on("connect", () => place.timers.setTimeout(() => client.resetAndDestroy(), 20)),
    ),

  "a server that is gone with bytes unread": (place) =>
    talk(
      place,
      { pauseOnConnect: true },
      (socket) => place.timers.setTimeout(() => socket.destroy(), 50),
      (client) => client.write("never read"),
    ),

  "more bytes than there is room for": (place) =>
    talk(
      place,
      {},
      (socket) => {
        let bytes = 0;
        socket.removeAllListeners("data");
        socket.on("data", (chunk) => (bytes += chunk.length));
        socket.on("end", () => place.note("server", "bytes", bytes, socket.bytesRead));
      },
      (client) => {
        place.note("client", "is there room", client.write(Buffer.alloc(8_000_000, "x")));
        client.once("drain", () => {
          place.note("client", "waiting", client.writableLength, client.bytesWritten);
          client.end();
        });
      },
    ),

  "a reader that pauses": (place) =>
    talk(
      place,
      { pauseOnConnect: true },
      (socket) =>
        place.timers.setTimeout(() => {
          place.note("server", "goes on");
          socket.resume();
        }, 30),
      (client) => client.end("patience"),
    ),

  "a connection that is idle": (place) =>
    talk(
      place,
      {},
      (socket) => socket.resume(),
      (client) => {
        client.setTimeout(30);
        client.on("timeout", () => {
          place.note("client", "timeout of", client.timeout);
          client.end();
        });
      },
    ),

  "a write after the end": (place) =>
    talk(
      place,
      {},
      (socket) => socket.resume(),
      (client) =>
        client.on("connect", () => {
          client.end("last");
          client.write("too late", (error) => place.note("client", "written", error));
        }),
    ),

  "writes before there is a connection": (place) =>
    talk(
      place,
      {},
      (socket) => socket.resume(),
      (client) => {
        place.note("client", "state", client.connecting, client.readyState, client.bytesWritten);
        client.write("one ", () => place.note("client", "one is written"));
        client.write("two", () => place.note("client", "two is written"));
        client.end(() => place.note("client", "end is called back"));
      },
    ),

  "writes in one": (place) =>
    talk(
      place,
      {},
      (socket) => socket.setEncoding("utf8"),
      (client) =>
        client.on("connect", () => {
          client.cork();
          client.write("a");
          client.write("é", "latin1");
          client.write("YmFzZTY0", "base64");
          client.write(Buffer.from("b"));
          client.uncork();
          client.end("ö");
        }),
    ),

  "a server that closes while somebody is there": async (place) => {
    const { server, to, end } = await serve(place, {}, (socket) => {
      socket.resume();
      server.close((error) => place.note("server", "closed", error));
      server.getConnections((_error, count) => place.note("server", "connections", count));
      place.timers.setTimeout(() => socket.end("last orders"), 20);
    });
    place.watch("server", server, "close");
    const client = place.watch("client", place.net.connect(to), SOCKET);
    await Promise.all([closed(client), end]);
    server.close((error) => place.note("server", "closed again", error));
    await new Promise((resolve) => place.timers.setTimeout(resolve, 10));
  },

  "a port that is taken": async (place) => {
    const { server, to, end } = await serve(place, {}, () => {});
    const second = place.watch("server", place.net.createServer(), "listening error close");
    second.listen(to.port, to.host);
    await new Promise((resolve) => second.once("error", resolve));
    place.note("server", "is listening", second.listening);
    server.close();
    await end;
  },

  "who is who": (place) =>
    talk(
      place,
      {},
      (socket) => {
        const { remoteAddress, remoteFamily, localAddress, localFamily } = socket;
        place.note(
          "server",
          "ends",
          remoteAddress,
          remoteFamily,
          localAddress,
          localFamily,
          socket.address(),
        );
        socket.end();
      },
      (client) =>
        client.on("connect", () => {
          const { remoteAddress, remoteFamily, localAddress, localFamily } = client;
          place.note(
            "client",
            "ends",
            remoteAddress,
            remoteFamily,
            localAddress,
            localFamily,
            client.address(),
          );
        }),
    ),

  "more clients than a server takes": async (place) => {
    const { server, to, end } = await serve(place, {}, (socket) => {
      socket.resume();
    });
    place.watch("server", server, "drop");
    server.maxConnections = 1;
    const first = place.net.connect(to);
    await once(first, "connect");
    const second = place.watch("client", place.net.connect(to), SOCKET);
    await closed(second);
    first.end();
    server.close();
    await end;
  },

  "a socket that connects again": async (place) => {
    const { server, to, end } = await serve(place, {}, (socket) => void socket.end("x"));
    const client = place.watch("client", place.net.connect(to), SOCKET);
    await closed(client);
    client.connect(to);
    await closed(client);
    server.close();
    await end;
  },
};
