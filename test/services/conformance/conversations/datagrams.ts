import type dgram from "node:dgram";
import { once } from "node:events";
import type { Conversation, Place } from "../conversation.ts";

const bound = async (socket: dgram.Socket, port = 0, address = "127.0.0.1"): Promise<number> => {
  socket.bind(port, address);
  await once(socket, "listening");
  return socket.address().port;
};

function refused({ note }: Place, what: string, call: () => unknown): void {
  try {
    note("refused", what, call());
  } catch (error) {
    note("refused", what, error);
  }
}

export const datagramConversations: Readonly<Record<string, Conversation>> = {
  "a question and an answer": async (place) => {
    const server = place.watch("server", place.dgram.createSocket("udp4"), "listening error close");
    const client = place.watch("client", place.dgram.createSocket("udp4"), "listening error close");
    server.on("message", (message, from) => {
      place.note("server", "message", message, from.address, from.family, from.size);
      server.send([message, "!"], from.port, from.address);
    });
    const port = await bound(server);
    client.send("hello", port, "localhost", (error, bytes) => place.note("client", "sent", error, bytes));
    const [answer, from] = (await once(client, "message")) as [Buffer, dgram.RemoteInfo];
    place.note("client", "message", answer, from.port === port);
    client.close();
    server.close();
    await once(server, "close");
  },

  "a socket for IPv6 that hears of IPv4": async ({ dgram, note }) => {
    const [server, client] = [dgram.createSocket("udp6"), dgram.createSocket("udp4")];
    server.on("message", (message, from) => {
      note("server", "message", message, from.address, from.family);
      server.send("back", from.port, from.address);
    });
    client.send("hello", await bound(server, 0, "::"), "127.0.0.1");
    const [answer, from] = (await once(client, "message")) as [Buffer, dgram.RemoteInfo];
    note("client", "message", answer, from.address, from.family);
    client.close();
    await once(server.close(), "close");
  },

  "a socket with one partner": async (place) => {
    const server = place.dgram.createSocket("udp4");
    const client = place.watch("client", place.dgram.createSocket("udp4"), "connect error close");
    const port = await bound(server);
    client.connect(port, "127.0.0.1");
    await once(client, "connect");
    place.note("client", "partner", client.remoteAddress().address);
    client.send(new Uint16Array([1, 2]));
    const [message] = (await once(server, "message")) as [Buffer];
    place.note("server", "message", [...message]);
    refused(place, "another partner", () => client.send("x", port, "127.0.0.1"));
    client.disconnect();
    refused(place, "no partner", () => client.remoteAddress());
    refused(place, "disconnected twice", () => client.disconnect());
    const over = once(client, "close");
    client.close();
    await over;
    server.close();
  },

  "ports and addresses": async (place) => {
    const first = place.dgram.createSocket("udp4");
    const port = await bound(first);
    for (const [what, at, address] of [
      ["taken", port, "127.0.0.1"],
      ["somebody else's", 0, "192.0.2.1"],
    ] as const) {
      const socket = place.dgram.createSocket("udp4");
      socket.bind(at, address);
      const [error] = (await once(socket, "error")) as [Error];
      place.note("second", what, error);
      socket.close();
    }
    const second = place.dgram.createSocket("udp4");
    place.note("second", "elsewhere", (await bound(second, port, "127.0.0.2")) === port);
    second.close();
    first.close();
  },

  "calls that are refused": async (place) => {
    const { dgram } = place;
    const socket = dgram.createSocket({ type: "udp4" });
    refused(place, "type", () => dgram.createSocket("tcp" as never));
    refused(place, "address before it is bound", () => socket.address());
    refused(place, "time to live too early", () => socket.setTTL(3));
    await bound(socket);
    refused(place, "bound twice", () => socket.bind());
    refused(place, "time to live", () => socket.setTTL(0));
    refused(place, "group", () => socket.addMembership("127.0.0.1"));
    refused(place, "port", () => socket.send("x", 70_000));
    refused(place, "message", () => socket.send(7 as never, 1000));
    const error = await new Promise((resolve) =>
      socket.send(Buffer.alloc(70_000), 1000, "127.0.0.1", resolve),
    );
    place.note("refused", "too long", error);
    socket.close();
    refused(place, "after the end", () => socket.send("x", 1000));
  },
};
