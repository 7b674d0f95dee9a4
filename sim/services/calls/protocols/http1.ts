/**
 * Decodes HTTP/1.1. Node's own parser is avoided because it runs the program's `nextTick` callbacks, which
 * would change the run.
 */
import parsers from "http-parser-js";
import type { Decoder, PendingCall, Side } from "../../wire/decoder.ts";
import type { Input, Reading } from "../../../engine/wire/input.ts";
import { httpAnswer, HttpMessage, httpRequest } from "./http-messages.ts";
import { readWebSocket } from "./websocket.ts";

const { HTTPParser } = parsers;

export const decodeHttp1: Decoder = (conversation) => {
  const { client, server, needsContent } = conversation;
  const waiting: { readonly exchange: PendingCall; readonly method: string }[] = [];
  let upgrade: string | null = null;

  function* upgraded(side: Side): Reading {
    yield* conversation[side].peek();
    if (upgrade !== "websocket") throw new RangeError("the connection is no longer HTTP");
    yield* readWebSocket(conversation, side);
  }

  function* requests(): Reading {
    while (yield* client.hasMore()) {
      if (upgrade !== null) return yield* upgraded("client");
      let exchange: PendingCall | undefined;
      yield* readMessage(client, "request", (message) => {
        const request = httpRequest("http", message, needsContent);
        if (exchange !== undefined) return exchange.extend(request);
        exchange = conversation.ask(request);
        waiting.push({ exchange, method: message.get(":method") });
      });
    }
  }

  function* answers(): Reading {
    while (yield* server.hasMore()) {
      if (upgrade !== null) return yield* upgraded("server");
      const { exchange, method } = waiting[0] ?? {};
      yield* readMessage(
        server,
        method === "HEAD" || method === "CONNECT" ? "head" : "response",
        (message, isComplete) => {
          const status = Number(message.get(":status"));
          if (status === 101 || (method === "CONNECT" && status === 200))
            upgrade = message.get("upgrade").toLowerCase();
          else if (status < 200) return;
          exchange?.answer(httpAnswer(message, needsContent), !isComplete);
          if (isComplete) waiting.shift();
        },
      );
    }
  }

  return { client: requests(), server: answers() };
};

/** @param grown called once the headers are complete, and after each later write */
function* readMessage(
  input: Input,
  kind: "request" | "response" | "head",
  grown: (message: HttpMessage, isComplete: boolean) => void,
): Reading {
  const parser = new HTTPParser(kind === "request" ? HTTPParser.REQUEST : HTTPParser.RESPONSE);
  const message = new HttpMessage();
  const seen = { head: false, end: false, length: 0 };
  parser[HTTPParser.kOnHeadersComplete] = ({ headers, method, url, statusCode }) => {
    message.addHeaders(headers);
    message.addHeaders(
      kind === "request"
        ? [":method", String(HTTPParser.methods[method]), ":path", url]
        : [":status", String(statusCode)],
    );
    seen.head = true;
    return kind === "head" || statusCode === 304 ? 1 : 0;
  };
  parser[HTTPParser.kOnBody] = (bytes, _start, length) => {
    // The parser accepts a negative length, which would make it loop forever.
    if (!(length > 0)) throw new RangeError(`${length} is not a length`);
    message.body.add(bytes);
  };
  // The parser cannot pause, so move its offset to the end to keep it from parsing the next message.
  parser[HTTPParser.kOnMessageComplete] = () => {
    seen.end = true;
    seen.length = Reflect.get(parser, "offset") as number;
    Reflect.set(parser, "offset", Reflect.get(parser, "end"));
  };
  while (!seen.end) {
    if (yield* input.hasMore()) {
      const bytes = yield* input.peek();
      const result = parser.execute(bytes);
      if (!seen.end && typeof result !== "number") throw result;
      yield* input.take(seen.end ? seen.length : bytes.length);
    } else if (parser.finish() !== undefined || !seen.end) return;
    if (seen.head) grown(message, seen.end);
  }
}
