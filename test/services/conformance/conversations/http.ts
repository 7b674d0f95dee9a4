import { once } from "node:events";
import type http from "node:http";
import type { Socket } from "node:net";
import type { Conversation } from "../conversation.ts";
import { ask, REQUEST, serve, talk } from "./http-talk.ts";

export const httpConversations: Readonly<Record<string, Conversation>> = {
  "a question and an answer": (place) =>
    talk(place, (request, response) => {
      request.resume();
      response.end("hello");
    }),

  "a body there and back": (place) =>
    talk(
      place,
      (request, response) => {
        response.writeHead(201, { "content-type": "text/plain", "x-own": ["a", "b"] });
        request.pipe(response);
      },
      { method: "POST", path: "/path?query=1", headers: { "X-Question": "yes" } },
      "a body",
    ),

  "an answer in pieces, with trailers": (place) =>
    talk(place, (request, response) => {
      request.resume();
      response.setHeader("Trailer", "X-Sum");
      response.write("one ");
      place.timers.setTimeout(() => {
        response.write("two");
        response.addTrailers({ "X-Sum": "2" });
        response.end();
      }, 20);
    }),

  "an answer without a body": (place) =>
    talk(place, (request, response) => {
      request.resume();
      response.writeHead(204).end();
    }),

  "only the head": (place) =>
    talk(
      place,
      (request, response) => {
        request.resume();
        response.setHeader("content-length", 5);
        response.end("hello");
      },
      { method: "HEAD" },
    ),

  "a client that asks whether it may go on": (place) =>
    talk(
      place,
      (request, response) => {
        request.resume().on("end", () => response.end("thanks"));
      },
      { method: "POST", headers: { Expect: "100-continue" } },
      "it may",
    ),

  "a hint before the answer": (place) =>
    talk(place, (request, response) => {
      request.resume();
      response.writeEarlyHints({ link: "</style.css>; rel=preload" });
      response.end("and the answer");
    }),

  "a server that breaks off before it answers": (place) =>
    talk(place, (request) => {
      request.resume();
      place.timers.setTimeout(() => request.socket.destroy(), 10);
    }),

  "a server that breaks off in the middle": (place) =>
    talk(place, (request, response) => {
      request.resume();
      response.setHeader("content-length", 100);
      response.write("only this");
      place.timers.setTimeout(() => response.destroy(), 20);
    }),

  "a client that gives up": async (place) => {
    const { to, close } = await serve(place, (received) => {
      received.resume();
      // The timer starts only when the request has arrived, because a busy computer may need over 30 ms to
      // connect.
      place.timers.setTimeout(() => request.destroy(), 30);
    });
    const request: http.ClientRequest = place.watch(
      "client",
      place.http.get({ ...to, agent: false }),
      REQUEST,
    );
    await new Promise((resolve) => request.once("close", resolve));
    await close();
  },

  "a client that waits too long": async (place) => {
    const { to, close } = await serve(place, (request) => {
      request.resume();
    });
    const request = place.watch("client", place.http.get({ ...to, agent: false, timeout: 30 }), REQUEST);
    request.on("timeout", () => request.destroy(new Error("that was too long")));
    await new Promise((resolve) => request.once("close", resolve));
    await close();
  },

  "two requests on one connection": async (place) => {
    const { to, close } = await serve(place, (request, response) => {
      request.resume();
      place.note("server", "connection of", request.socket.remoteAddress);
      response.end(request.url);
    });
    const agent = new place.http.Agent({ keepAlive: true, maxSockets: 1 });
    await Promise.all(["/first", "/second"].map((path) => ask(place, { ...to, agent, path })));
    const third = place.http.get({ ...to, agent });
    const [response] = (await once(third, "response")) as [http.IncomingMessage];
    response.resume();
    await once(response, "end");
    place.note("client", "used again", third.reusedSocket);
    agent.destroy();
    await close();
  },

  "an idle connection that the server closes": async (place) => {
    const { server, to, close } = await serve(place, (request, response) => {
      request.resume();
      response.end("x");
    });
    server.keepAliveTimeout = 50;
    const agent = new place.http.Agent({ keepAlive: true });
    const idle = once(agent, "free") as Promise<[Socket]>;
    await ask(place, { ...to, agent });
    const [socket] = await idle;
    place.watch("connection", socket, "end close error");
    await once(socket, "close");
    await close();
  },

  "another protocol": async (place) => {
    const { server, to, close } = await serve(place, () => {});
    server.on("upgrade", (request: http.IncomingMessage, socket: Socket) => {
      place.note("server", "upgrade", request.headers.upgrade);
      socket.write("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n");
      socket.pipe(socket);
    });
    const request = place.http.get({
      ...to,
      agent: false,
      headers: { Connection: "Upgrade", Upgrade: "echo" },
    });
    const [response, socket] = (await once(request, "upgrade")) as [http.IncomingMessage, Socket];
    place.note("client", "upgrade", response.statusCode, response.headers);
    place.watch("client", socket, "data end close");
    socket.write("ping");
    await once(socket, "data");
    socket.end();
    await once(socket, "close");
    await close();
  },

  "clients that take too long": async (place) => {
    const limits = { headersTimeout: 60, requestTimeout: 160, connectionsCheckingInterval: 10 };
    const { to, close } = await serve(place, (request) => void request.resume(), limits);
    const texts = {
      silent: "",
      "half a head": "POST / HTTP/1.1\r\nHost: server\r\n",
      "half a body": "POST / HTTP/1.1\r\nHost: server\r\nContent-Length: 9\r\n\r\nhalf",
    };
    const ends = Object.entries(texts).map(([side, text]) => {
      const client = place.watch(
        side,
        place.net.connect(Number(to.port), "127.0.0.1"),
        "data end close error",
      );
      client.write(text);
      return once(client, "close").then(() => place.note("order", side === "half a body" ? side : "no head"));
    });
    await Promise.all(ends);
    await close();
  },

  "something that is no request": async (place) => {
    const { server, to, close } = await serve(place, () => {});
    server.on("clientError", (error, socket) => {
      place.note("server", "client error", (error as NodeJS.ErrnoException).code);
      socket.end("HTTP/1.1 400 Bad Request\r\n\r\n");
    });
    const client = place.net.connect({ host: "127.0.0.1", port: Number(to.port) });
    place.watch("client", client, "data end close error");
    client.write("what is this?\r\n\r\n");
    await once(client, "close");
    await close();
  },

  "more requests in one write than a server reads at a time": async (place) => {
    const request = `GET /${"long".repeat(250)} HTTP/1.1\r\nHost: server\r\n\r\n`;
    const count = 100;
    const { to, server } = await serve(
      { ...place, note() {}, watch: (_side, emitter) => emitter },
      (_asked, response) => {
        response.end("x".repeat(1000));
      },
    );
    const client = place.net.connect({ host: "127.0.0.1", port: Number(to.port) });
    client.write(request.repeat(count));
    let seen = "";
    for await (const chunk of client) {
      seen += chunk;
      if (seen.split("HTTP/1.1 200 OK").length > count) client.end();
    }
    place.note("client", "answers", seen.split("HTTP/1.1 200 OK").length - 1);
    server.close();
  },

  "a server that is closed when it begins to listen": async ({ http, note }) => {
    const server = http.createServer();
    const intervals = (): boolean[] =>
      Object.getOwnPropertySymbols(server)
        .map(
          (symbol) => (server as unknown as Record<symbol, { readonly _destroyed?: boolean } | null>)[symbol],
        )
        .flatMap((each) => (typeof each?._destroyed === "boolean" ? [each._destroyed] : []));
    server.listen(0, () => {
      note("server", "looks for slow clients", intervals());
      server.close();
    });
    await once(server, "close");
    note("server", "looks no more", intervals());
  },

  "a server that closes all connections": async (place) => {
    const { server, to, close } = await serve(place, (request) => {
      request.resume();
      place.timers.setTimeout(() => server.closeAllConnections(), 20);
    });
    await ask(place, { ...to, agent: false });
    await close();
  },

  "nobody listens": async (place) => {
    const { to, close } = await serve(place, () => {});
    await close();
    await ask(place, { ...to, agent: false });
  },
};
