import { once } from "node:events";
import type http from "node:http";
import type net from "node:net";
import type { Conversation, Place } from "../conversation.ts";
import { ask, REQUEST, RESPONSE, serve, type Served, talk } from "./http-talk.ts";

const closed = (emitter: net.Socket | http.ClientRequest): Promise<unknown> =>
  new Promise((resolve) => emitter.once("close", resolve));

/** What a server answers to bytes that somebody sends it, and what becomes of the connection. */
async function send(place: Place, { to }: Served, ...texts: readonly string[]): Promise<void> {
  const client = place.net.connect({ host: "127.0.0.1", port: Number(to.port) });
  place.watch("client", client, "data end error close");
  for (const text of texts) client.write(text.replaceAll("\n", "\r\n"));
  await closed(client);
}

/** What a client makes of the bytes of a server that is none. */
async function hear(place: Place, text: string, options: http.RequestOptions = {}): Promise<void> {
  const server = place.net.createServer((socket) => {
    socket.on("error", () => {});
    socket.once("data", () => socket.end(text.replaceAll("\n", "\r\n")));
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as net.AddressInfo;
  await ask(place, { host: "127.0.0.1", port, agent: false, ...options });
  server.close();
  await once(server, "close");
}

const hello: http.RequestListener = (request, response) => {
  request.resume();
  response.end("hello");
};

const GET = "GET / HTTP/1.1\nHost: server\n";

/** A server that is told bytes, and closed then. */
const sent =
  (answer: http.RequestListener, ...texts: readonly string[]): Conversation =>
  async (place) => {
    const served = await serve(place, answer);
    await send(place, served, ...texts);
    await served.close();
  };

/** Notes what a server says of a call that it refuses. */
const refusing =
  (call: (response: http.ServerResponse, request: http.IncomingMessage) => unknown): Conversation =>
  (place) =>
    talk(place, (request, response) => {
      request.resume();
      try {
        call(response, request);
        place.note("server", "not refused");
      } catch (error) {
        place.note("server", "refused", error);
      }
      if (!response.writableEnded) response.end();
    });

/** More requests: as bytes, several at a time, broken off, and refused. */
export const requestConversations: Readonly<Record<string, Conversation>> = {
  "requests in one piece": sent(hello, `${GET}\n${GET}Connection: close\n\n`),
  "a request that speaks an older version": sent(hello, "GET / HTTP/1.0\n\n"),
  "an older version that wants to stay": sent(
    hello,
    "GET / HTTP/1.0\nConnection: keep-alive\n\n",
    "GET / HTTP/1.0\n\n",
  ),
  "a request without a host": sent(hello, "GET / HTTP/1.1\n\n"),
  "a request with two lengths": sent(
    hello,
    "POST / HTTP/1.1\nHost: s\nContent-Length: 1\nContent-Length: 2\n\nab",
  ),
  "a request with a length and in pieces": sent(
    hello,
    "POST / HTTP/1.1\nHost: s\nContent-Length: 1\nTransfer-Encoding: chunked\n\n0\n\n",
  ),
  "a body in pieces": sent(
    (request, response) => void request.pipe(response),
    "POST / HTTP/1.1\nHost: s\nConnection: close\nTransfer-Encoding: chunked\n\n3\nabc\n2\nde\n0\nX-Sum: 5\n\n",
  ),
  "a piece without a length": sent(hello, "POST / HTTP/1.1\nHost: s\nTransfer-Encoding: chunked\n\nxyz\n"),
  "a head that is too long": sent(hello, `${GET}X-Long: ${"x".repeat(20_000)}\n\n`),
  "a method that nobody knows": sent(hello, "DANCE / HTTP/1.1\nHost: s\n\n"),
  "a client that expects too much": sent(hello, `${GET}Expect: miracles\nConnection: close\n\n`),

  "an answer that is none": (place) => hear(place, "what?\n\n"),
  "an answer that ends too early": (place) => hear(place, "HTTP/1.1 200 OK\nContent-Length: 10\n\nhalf"),
  "an answer in pieces that ends too early": (place) =>
    hear(place, "HTTP/1.1 200 OK\nTransfer-Encoding: chunked\n\n5\nhal"),
  "an answer until the end": (place) => hear(place, "HTTP/1.1 200 Fine\nX-Own: a\nX-Own: b\n\nall of it"),
  "no answer": (place) => hear(place, ""),
  "half a head": (place) => hear(place, "HTTP/1.1 200"),
  "headers that come twice": (place) =>
    hear(place, "HTTP/1.1 200 OK\nSet-Cookie: a=1\nSet-Cookie: b=2\nAge: 1\nAge: 2\nContent-Length: 0\n\n"),
  "a head that a client does not take": (place) =>
    hear(place, `HTTP/1.1 200 OK\nX-Long: ${"x".repeat(500)}\n\n`, { maxHeaderSize: 200 }),
  "an answer to another question": (place) =>
    hear(place, "HTTP/1.1 101 Switching\nUpgrade: x\nConnection: upgrade\n\n"),

  "a header after the head": refusing((response) => {
    response.write("x");
    response.setHeader("X-Late", "1");
  }),
  "a header with a letter that it cannot have": refusing((response) => response.setHeader("X-Own", "a\nb")),
  "a header without a value": refusing((response) => response.setHeader("X-Own", undefined as never)),
  "a status that is none": refusing((response) => response.writeHead(99)),
  "two heads": refusing((response) => response.writeHead(200).writeHead(201)),
  "words after the end": refusing((response) => {
    response.on("error", () => {});
    response.end("over");
    response.write("and on");
  }),
  "a body where none may be": refusing((response) => response.writeHead(304).end("not sent")),

  "a client that gives up by a signal": async (place) => {
    const controller = new AbortController();
    const { to, close } = await serve(place, (request) => {
      request.resume();
      controller.abort();
    });
    await ask(place, { ...to, agent: false, signal: controller.signal });
    await close();
  },

  "a client that leaves in the middle of an answer": async (place) => {
    const { to, close } = await serve(place, (request, response) => {
      request.resume();
      response.write("first");
    });
    const request = place.watch("client", place.http.get({ ...to, agent: false }), REQUEST);
    const [response] = (await once(request, "response")) as [http.IncomingMessage];
    place.watch("client", response, RESPONSE);
    await once(response, "data");
    request.destroy();
    await closed(request);
    await close();
  },

  "an answer before the question is over": async (place) => {
    const { to, close } = await serve(place, (_request, response) => void response.end("enough"));
    const request = place.watch(
      "client",
      place.http.request({ ...to, agent: false, method: "POST" }),
      REQUEST,
    );
    request.write("the beginning");
    const [response] = (await once(request, "response")) as [http.IncomingMessage];
    place.note("client", "status", response.statusCode);
    place.watch("client", response, RESPONSE);
    request.end("and the end");
    await closed(request);
    await close();
  },

  "a question with trailers": async (place) => {
    const { to, close } = await serve(place, (request, response) => {
      request.resume().on("end", () => {
        place.note("server", "trailers", request.trailers, request.rawTrailers, request.complete);
        response.end();
      });
    });
    const request = place.http.request({
      ...to,
      agent: false,
      method: "POST",
      headers: { Trailer: "X-Sum" },
    });
    request.write("body");
    request.addTrailers({ "X-Sum": "4" });
    place.watch("client", request.end(), REQUEST).on("response", (response) => response.resume());
    await closed(request);
    await close();
  },

  "three questions and two connections": async (place) => {
    const { to, close } = await serve(place, (request, response) => {
      request.resume();
      response.end(request.url);
    });
    const agent = new place.http.Agent({ keepAlive: true, maxSockets: 2 });
    agent.on("free", () => place.note("agent", "free"));
    const reused = await Promise.all(
      ["first", "second", "third"].map(async (side) => {
        const request = place.http.get({ ...to, agent });
        const [response] = (await once(request, "response")) as [http.IncomingMessage];
        for await (const part of response) place.note(side, "answer", part);
        return request.reusedSocket;
      }),
    );
    place.note("client", "reused", reused.filter(Boolean).length, Object.keys(agent.requests).length);
    agent.destroy();
    await close();
  },

  "a connection that takes two requests only": async (place) => {
    const served = await serve(place, hello);
    served.server.maxRequestsPerSocket = 2;
    served.server.on("dropRequest", (request) => place.note("server", "dropped", request.url));
    await send(place, served, `${GET}\n${GET}\n${GET}Connection: close\n\n`);
    await served.close();
  },

  "a tunnel": async (place) => {
    const { server, to, close } = await serve(place, hello);
    server.on("connect", (request, socket: net.Socket) => {
      place.note("server", "connect", request.url, request.headers);
      socket.write("HTTP/1.1 200 Connected\r\n\r\n");
      socket.pipe(socket);
    });
    const request = place.http.request({ ...to, agent: false, method: "CONNECT", path: "shop:80" }).end();
    const [response, socket] = (await once(request, "connect")) as [http.IncomingMessage, net.Socket];
    place.note("client", "connected", response.statusCode, response.statusMessage);
    place.watch("client", socket, "data end close");
    socket.write("through");
    await once(socket, "data");
    socket.end();
    await closed(socket);
    await close();
  },

  "a server that thinks about going on": async (place) => {
    const { server, to, close } = await serve(place, hello);
    server.on("checkContinue", (request, response) => {
      place.note("server", "may it", request.headers.expect);
      response.writeHead(417).end("no");
      request.resume();
    });
    const request = place.http.request({
      ...to,
      agent: false,
      method: "PUT",
      headers: { Expect: "100-continue" },
    });
    place.watch("client", request, REQUEST);
    request.on("response", (response) => place.watch("client", response, RESPONSE));
    request.flushHeaders();
    await once(request, "response");
    request.end();
    await closed(request);
    await close();
  },

  "a word before the answer": (place) =>
    talk(place, (request, response) => {
      request.resume();
      response.writeProcessing();
      response.end("now");
    }),

  "a server that closes what is idle": async (place) => {
    const { server, to, close } = await serve(place, hello);
    const agent = new place.http.Agent({ keepAlive: true });
    const request = place.http.get({ ...to, agent });
    const [response] = (await once(request, "response")) as [http.IncomingMessage];
    const { socket } = response;
    response.resume();
    await once(agent, "free");
    const over = closed(socket);
    server.closeIdleConnections();
    await over;
    place.note("client", "free sockets", Object.keys(agent.freeSockets).length, socket.destroyed);
    await close();
  },

  "a server that loses patience": async (place) => {
    const { server, to, close } = await serve(place, (request) => void request.resume());
    server.setTimeout(30, (socket) => {
      place.note("server", "timeout");
      socket.destroy();
    });
    await ask(place, { ...to, agent: false });
    await close();
  },

  "a lot, there and back": async (place) => {
    const { to, close } = await serve(place, (request, response) => {
      request.removeAllListeners("data");
      request.pipe(response);
    });
    const request = place.http.request({ ...to, agent: false, method: "POST" });
    request.end(Buffer.alloc(1_500_000, "x"));
    const [response] = (await once(request, "response")) as [http.IncomingMessage];
    let bytes = 0;
    for await (const part of response) bytes += (part as Buffer).length;
    place.note("client", "bytes", bytes, response.complete, response.headers);
    await close();
  },

  "addresses and options": async (place) => {
    const { to, close } = await serve(place, hello);
    const url = new URL(`http://name:secret@127.0.0.1:${to.port}/path?a=1#b`);
    for (const args of [[url], [url, { method: "PUT" }], [String(url), { headers: { A: "1" } }]]) {
      const request = place.http.request(...(args as [URL])).end();
      place.note("client", "asks", request.method, request.path, request.protocol, request.getHeaders());
      request.on("response", (response) => response.resume());
      await closed(request);
    }
    place.http.globalAgent.destroy();
    await close();
  },

  "a request that is made with its class": async (place) => {
    const { to, close } = await serve(place, hello);
    const request = new place.http.ClientRequest(to).end();
    place.note("client", "has the usual agent", Reflect.get(request, "agent") === place.http.globalAgent);
    request.on("response", (response) => response.resume());
    await closed(request);
    place.http.globalAgent.destroy();
    await close();
  },

  "requests that are refused at once": async (place) => {
    for (const options of [
      { path: "/a b" },
      { protocol: "ftp:" },
      { method: "A B" },
      { headers: { "a b": "1" } },
      { host: 5 },
    ]) {
      try {
        place.http.request(options as http.RequestOptions).on("error", () => {});
      } catch (error) {
        place.note("client", "refused", error);
      }
    }
    return Promise.resolve();
  },
};
