import { once } from "node:events";
import type net from "node:net";
import type { Conversation, Place } from "../conversation.ts";
import { closed, serve, SOCKET, talk } from "./net-talk.ts";

/** What comes of a call that is refused. */
function refused({ note }: Place, call: () => unknown): void {
  try {
    call();
    note("client", "not refused");
  } catch (error) {
    note("client", "refused", error);
  }
}

/** No operating system takes so many bytes at once. */
const MORE_THAN_ROOM = 20_000_000;

const quiet = (socket: net.Socket): void => void socket.resume();

/** More sockets: how they read, write, end and are told of it. */
export const socketConversations: Readonly<Record<string, Conversation>> = {
  "question after question": (place) =>
    talk(
      place,
      {},
      (socket) => void socket.on("data", (chunk) => socket.write(`${chunk.toString()}!`)),
      (client) => {
        let count = 0;
        client.write("0");
        client.on("data", () => {
          if (++count === 3) client.end();
          else client.write(String(count));
        });
      },
    ),

  "a letter that comes in two parts": (place) =>
    talk(
      place,
      {},
      (socket) => {
        socket.setEncoding("utf8");
        socket.once("data", () => socket.write("more"));
      },
      (client) => {
        const bytes = Buffer.from("aé");
        client.write(bytes.subarray(0, 2));
        client.once("data", () => client.end(bytes.subarray(2)));
      },
    ),

  "a reader who takes as much as it wants": (place) =>
    talk(
      place,
      { pauseOnConnect: true },
      (socket) => {
        socket.removeAllListeners("data");
        let seen = "";
        socket.on("readable", () => {
          for (
            let part = socket.read(3) as Buffer | null;
            part !== null;
            part = socket.read(3) as Buffer | null
          ) {
            seen += `${part.toString()}|`;
          }
        });
        socket.on("end", () => place.note("server", "read", seen));
      },
      (client) => client.end("abcdefgh"),
    ),

  "a loop over a socket": (place) =>
    talk(
      place,
      {},
      (socket) => {
        socket.removeAllListeners("data");
        void (async () => {
          let text = "";
          for await (const chunk of socket) text += String(chunk);
          place.note("server", "all of it", text, socket.destroyed);
        })();
      },
      (client) => {
        client.write("one ");
        client.end("two");
      },
    ),

  "a reader with bytes of its own": async (place) => {
    const { server, to, end } = await serve(
      place,
      {},
      (socket) => void socket.resume().end("into the same bytes"),
    );
    const buffer = Buffer.alloc(32);
    let seen = "";
    const client = place.net.connect({
      ...to,
      onread: {
        buffer,
        callback(count, bytes) {
          seen += Buffer.from(bytes.buffer, bytes.byteOffset, count).toString();
          place.note("client", "is the same", bytes === buffer);
          return true;
        },
      },
    });
    await closed(client);
    place.note("client", "read", seen, client.bytesRead);
    server.close();
    await end;
  },

  "how much there was": (place) =>
    talk(
      place,
      {},
      (socket) => {
        socket.on("close", () => place.note("server", "bytes", socket.bytesRead, socket.bytesWritten));
        socket.pipe(socket);
      },
      (client) => {
        client.on("close", () => place.note("client", "bytes", client.bytesRead, client.bytesWritten));
        client.end("twelve bytes");
      },
    ),

  "the end, called twice": (place) =>
    talk(place, {}, quiet, (client) => {
      client.end("last", () => place.note("client", "ended"));
      client.end(() => place.note("client", "ended again"));
    }),

  "a write to a socket that is gone": (place) =>
    talk(place, {}, quiet, (client) => {
      client.on("connect", () => {
        client.destroy();
        client.write("x", (error) => place.note("client", "written", error));
        place.note("client", "state", client.writable, client.readable, client.destroyed, client.closed);
      });
    }),

  "the last words of a socket that is destroyed soon": (place) =>
    talk(place, {}, quiet, (client) => {
      client.on("connect", () => {
        client.write("a farewell");
        client.destroySoon();
      });
    }),

  "writes that wait in a cork": (place) =>
    talk(place, {}, quiet, (client) => {
      client.cork();
      client.write("a", () => place.note("client", "a is written"));
      client.write("b", () => place.note("client", "b is written"));
      place.note("client", "waiting", client.writableLength, client.writableCorked);
      client.end();
    }),

  "more than a socket takes at a time": (place) =>
    talk(
      place,
      {},
      (socket) => void socket.removeAllListeners("data").resume(),
      (client) => {
        client.on("connect", () => {
          place.note("client", "room", client.write("few"), client.writableNeedDrain);
          const isRoom = client.write(Buffer.alloc(5_000_000));
          place.note("client", "room", isRoom, client.writableNeedDrain, client.writableHighWaterMark > 0);
          client.once("drain", () => client.end());
        });
      },
    ),

  "writes that wait for room when their socket is destroyed": async (place) => {
    const server = place.net.createServer({ pauseOnConnect: true });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const client = place.net.connect((server.address() as net.AddressInfo).port, "127.0.0.1");
    const [[socket]] = await Promise.all([once(server, "connection"), once(client, "connect")]);
    place.watch("client", client, "error close");
    client.write(Buffer.alloc(MORE_THAN_ROOM), () => place.note("client", "told of the first"));
    client.write("more", () => place.note("client", "told of the second"));
    await closed(client.destroy());
    await closed((socket as net.Socket).destroy(), server.close());
  },

  "a lot from a server that never reads": (place) =>
    talk(
      place,
      { pauseOnConnect: true },
      (socket) => void socket.end(Buffer.alloc(MORE_THAN_ROOM), () => socket.destroy()),
      (client) => void client.removeAllListeners("data").resume(),
    ),

  "a copy of a lot, there and back": (place) =>
    talk(
      place,
      {},
      (socket) => void socket.removeAllListeners("data").pipe(socket),
      (client) => {
        let bytes = 0;
        client.removeAllListeners("data");
        client.on("data", (chunk) => (bytes += chunk.length));
        client.on("end", () => place.note("client", "came back", bytes));
        client.end(Buffer.alloc(2_000_000, "x"));
      },
    ),

  "a signal that ends a connection": async (place) => {
    const { server, to, end } = await serve(place, {}, quiet);
    const controller = new AbortController();
    const client = place.watch(
      "client",
      place.net.connect({ ...to, signal: controller.signal } as never),
      SOCKET,
    );
    await Promise.all([once(client, "connect"), once(server, "connection")]);
    controller.abort();
    await closed(client);
    server.close();
    await end;
  },

  "a signal that ends a server": async (place) => {
    const controller = new AbortController();
    const server = place.watch("server", place.net.createServer(), "listening close error");
    server.listen({ port: 0, host: "127.0.0.1", signal: controller.signal });
    await once(server, "listening");
    controller.abort();
    await closed(server);
    place.note("server", "address", server.address(), server.listening);
  },

  "a server that listens twice": async (place) => {
    const server = place.net.createServer();
    place.note("server", "address", server.address(), server.listening);
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    refused(place, () => server.listen(0));
    server.close();
    await closed(server);
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    place.note("server", "listens again", server.listening);
    server.close((error) => place.note("server", "closed", error));
    await closed(server);
  },

  "an address that is somebody else's": async (place) => {
    const server = place.watch("server", place.net.createServer(), "listening close error");
    server.listen(8080, "203.0.113.7");
    await new Promise((resolve) => server.once("error", resolve));
  },

  "ports that are none": (place) => {
    for (const port of [65_536, -1, "x", undefined, 1.5])
      refused(place, () => place.net.connect({ port } as never));
    refused(place, () => place.net.createServer().listen(65_536));
    refused(place, () => place.net.connect({ port: 1, host: 5 } as never));
    return Promise.resolve();
  },

  "a socket that was never connected": async ({ net, note }) => {
    const socket = new net.Socket();
    note("client", "state", socket.readyState, socket.pending, socket.connecting, socket.address());
    note("client", "ends", socket.remoteAddress, socket.localPort, socket.bytesRead, socket.bytesWritten);
    note(
      "client",
      "settings",
      socket.setNoDelay() === socket,
      socket.setKeepAlive(true) === socket,
      socket.unref() === socket,
    );
    socket.write("nowhere", (error) => note("client", "written", error));
    socket.destroy();
    await closed(socket);
    note("client", "state", socket.readyState, socket.destroyed);
  },

  "a reset before there is a connection": async (place) => {
    const { server, to, end } = await serve(place, {}, quiet);
    const client = place.watch("client", place.net.connect(to), SOCKET);
    client.resetAndDestroy();
    await Promise.all([closed(client), once(server, "connection")]);
    place.note("client", "destroyed", client.destroyed);
    server.close();
    await end;
  },

  "the first listener, and the callback": async (place) => {
    const { server, to, end } = await serve(place, {}, quiet);
    const client = place.net.connect(to, () => place.note("client", "called back"));
    place.watch("client", client, SOCKET);
    client.on("ready", () => client.end());
    await closed(client);
    server.close(() => place.note("server", "called back"));
    await end;
  },

  "a server that counts": async (place) => {
    let met = (): void => {};
    const both = new Promise<void>((resolve) => {
      let count = 0;
      met = () => void (++count === 2 && resolve());
    });
    const { server, to, end } = await serve(place, {}, (socket) => {
      socket.resume();
      met();
    });
    const count = (): Promise<void> =>
      new Promise((resolve) => {
        server.getConnections((error, connections) => {
          place.note("server", "open", error, connections);
          resolve();
        });
      });
    await count();
    const clients = [place.net.connect(to), place.net.connect(to)];
    await both;
    await count();
    for (const client of clients) client.resume().end("x");
    server.close();
    await Promise.all([end, closed(...clients)]);
    await count();
  },

  "a server that does not read at first": (place) =>
    talk(
      place,
      { pauseOnConnect: true },
      (socket) => {
        place.note("server", "is paused", socket.isPaused(), socket.readableFlowing);
        socket.once("pause", () => place.note("server", "paused"));
        socket.resume();
        place.note("server", "flows", socket.isPaused(), socket.readableFlowing);
      },
      (client) => client.end("patience"),
    ),

  "an error in a listener of errors": (place) =>
    talk(place, {}, quiet, (client) => {
      client.on("connect", () => {
        client.destroy(new TypeError("first"));
        client.destroy(new Error("second"));
        place.note("client", "error", client.errored);
      });
    }),

  "a server that is told of a connection by hand": async (place) => {
    const { server, to, end } = await serve(place, {}, (socket) => void socket.end("served by hand"));
    const client = place.watch("client", place.net.connect(to), SOCKET);
    await closed(client);
    const outer = place.net.createServer((socket) => void server.emit("connection", socket));
    outer.listen(0, "127.0.0.1");
    await once(outer, "listening");
    const second = place.net.connect((outer.address() as net.AddressInfo).port, "127.0.0.1");
    place.watch("second client", second, SOCKET);
    await closed(second);
    outer.close();
    server.close();
    await Promise.all([closed(outer), end]);
  },
};
