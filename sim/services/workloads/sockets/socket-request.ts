/**
 * Parses `fetch` arguments into a socket action: the connection, the subscriptions and the message to send.
 */
import { unescape } from "node:querystring";
import { type Fields, fieldsOf, isObject } from "../openapi/json.ts";
import { CONNECTION_OF, isMessage, KEEP_OPEN, TOKEN } from "./methods.ts";

export interface Message {
  /** The Socket.IO event name. For a plain WebSocket, it only labels the operation and is not sent. */
  readonly event: string;
  readonly args: readonly unknown[];
  readonly hasAck: boolean;
}

export interface SocketRequest {
  /** The connection's pseudo-method: `WEBSOCKET`, `SOCKETIO` or `SSE`. */
  readonly transport: string;
  readonly url: URL;
  readonly namespace: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly auth: Fields;
  readonly subscriptions: readonly Message[];
  /** The message to send. Undefined if the client only listens. */
  readonly message: Message | undefined;
  /** The key of the connection, if it stays open for other requests to reuse. */
  readonly shared: string | undefined;
}

function messageOf(event: string, body: unknown): Message {
  const { ack, ...args } = isObject(body) || body === null ? fieldsOf(body) : ({ body } as Fields);
  return { event, args: Object.values(args), hasAck: ack === true };
}

export function socketRequestOf(address: string, init: RequestInit): SocketRequest {
  const { method = "" } = init;
  const {
    "content-type": _,
    accept: _accept,
    [KEEP_OPEN]: owner,
    ...headers
  } = init.headers as Record<string, string>;
  const token = headers["authorization"]?.replace(/^\w+ /, "") ?? "";
  const [target = "", ...query] = address.split("?");
  const [path = "", ...fragments] = target.split("#");
  const url = new URL(path);
  url.search = query.join("?").replaceAll(encodeURIComponent(TOKEN), encodeURIComponent(token));
  const body: unknown = JSON.parse(
    typeof init.body === "string" ? init.body : "null",
    (_name, value: unknown) => (typeof value === "string" ? value.replace(TOKEN, () => token) : value),
  );
  const { auth, subscribe, ...own } = fieldsOf(body);
  const names = fragments.map(unescape);
  const message = isMessage(method)
    ? messageOf(names.pop() ?? "message", isObject(body) ? own : body)
    : undefined;
  return {
    transport: CONNECTION_OF[method] ?? method,
    url,
    namespace: names[0] ?? "/",
    headers,
    auth: fieldsOf(auth),
    // A suffix such as `join#2` allows a second subscription with the same event name.
    subscriptions: Object.entries(fieldsOf(subscribe)).map(([event, each]) =>
      messageOf(event.replace(/#\d+$/, ""), each),
    ),
    message,
    shared: owner && [owner, CONNECTION_OF[method] ?? method, path, ...names].join(),
  };
}
