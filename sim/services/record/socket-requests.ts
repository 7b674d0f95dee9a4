/**
 * Converts clients' socket activity into recorded requests: one for each connection, and one for each
 * message.
 */
import { memoized } from "../../engine/kernel/collections.ts";
import { eventOf } from "../calls/protocols/websocket.ts";
import { isObject, parsedJson } from "../workloads/openapi/json.ts";
import type { RecordedRequest } from "../workloads/recorded/formats/recorded-request.ts";
import { fragmentOf } from "../workloads/sockets/methods.ts";
import { valueOfArguments } from "../workloads/sockets/transports.ts";
import type { Handshake, SocketEvent } from "./events.ts";
import type { RecordedCall } from "./providers/watch-calls.ts";

export interface OnPort {
  readonly port: number;
  /** The request's `response` is filled in later, when it arrives. */
  readonly request: RecordedRequest;
}

/** The state of one socket.io client, which may start with HTTP polling and then upgrade to a WebSocket. */
interface Session {
  /** The client's auth payload, by namespace. */
  readonly auth: Map<string, object>;
  /**
   * Pairs events with their acknowledgements, by namespace and id. With polling, either may be seen first.
   */
  readonly exchanges: Map<string, { onAnswer?: (data: unknown) => void; answer?: unknown }>;
}

/**
 * Matches an Engine.IO 4 message that holds a Socket.IO 5 packet, and captures its type, namespace, id and
 * data.
 */
const PACKET = /^4([0234])(?:(\/[^,]*),)?(\d*)(.*)$/s;
const [CONNECT, EVENT] = ["0", "2"];
const PACKET_SEPARATOR = "\x1E";
const ENGINE_PARAMETERS = ["EIO", "transport", "sid", "t", "b64"];
const JSON_TYPE = ["content-type", "application/json"] as const;

const parameterOf = (url: string, name: string): string | null =>
  new URLSearchParams(url.split("?")[1]).get(name);

export const isPolling = ({ url }: RecordedCall): boolean => parameterOf(url, "EIO") !== null;

export class SocketRequests {
  private readonly handshakes = new Map<string, Handshake>();
  private readonly sessions = new Map<string, Session>();

  ofEvent(event: SocketEvent): OnPort[] {
    const { id, atMs } = event;
    if ("handshake" in event) this.handshakes.set(id, event.handshake);
    const handshake = this.handshakes.get(id);
    if (handshake === undefined) return [];
    if (parameterOf(handshake.url, "EIO") !== null)
      return "text" in event ? this.ofPacket(handshake, id, atMs, event.isOfClient, event.text) : [];
    if ("handshake" in event) return [requestOf(event.method, handshake, atMs, [], {})];
    if (!event.isOfClient) return [];
    const data = (/^\s*[[{]/.test(event.text) && parsedJson(event.text)) || event.text;
    return [requestOf("SEND", handshake, atMs, [eventOf(event.text) ?? []].flat(), { data })];
  }

  ofPolling(port: number, { method, url, headers, atMs, body, answer }: RecordedCall): OnPort[] {
    return Buffer.from(method === "POST" ? body : answer, "base64")
      .toString()
      .split(PACKET_SEPARATOR)
      .flatMap((text) => this.ofPacket({ port, url, headers }, "", atMs, method === "POST", text));
  }

  private ofPacket(
    handshake: Handshake,
    socket: string,
    atMs: number,
    isOfClient: boolean,
    text: string,
  ): OnPort[] {
    const [, type, namespace = "/", id, json = ""] = PACKET.exec(text) ?? [];
    if (type === undefined || isOfClient !== (type === CONNECT || type === EVENT)) return [];
    const { auth, exchanges } = memoized(this.sessions, parameterOf(handshake.url, "sid") ?? socket, () => ({
      auth: new Map(),
      exchanges: new Map(),
    }));
    const data = parsedJson(json);
    const exchange = type === EVENT && id === "" ? {} : memoized(exchanges, `${namespace},${id}`, () => ({}));
    const names = namespace === "/" ? [] : [namespace];
    let made: OnPort | undefined;
    const answered = (status: number, answer: unknown, body?: object): void =>
      void Object.assign((made as OnPort).request, body && { body: JSON.stringify(body) }, {
        response: { status, headers: [JSON_TYPE], text: JSON.stringify(answer) },
      });
    if (type === CONNECT) {
      auth.set(namespace, isObject(data) && Object.keys(data).length > 0 ? { auth: data } : {});
      made = requestOf("SOCKETIO", handshake, atMs, names, auth.get(namespace) as object);
      exchange.onAnswer = (refusal) => answered(401, refusal);
    } else if (type === EVENT && Array.isArray(data)) {
      const body = { ...auth.get(namespace), ...namedArguments(data.slice(1)) };
      made = requestOf("EMIT", handshake, atMs, [...names, String(data[0])], body);
      exchange.onAnswer = (args) => answered(200, valueOfArguments([args].flat()), { ...body, ack: true });
    } else exchange.answer = data;
    if (exchange.answer !== undefined && exchange.onAnswer !== undefined) {
      exchange.onAnswer(exchange.answer);
      exchanges.delete(`${namespace},${id}`);
    }
    return made === undefined ? [] : [made];
  }
}

/**
 * Names an event's arguments. A numeric first one is called `id`, since only id fields are matched to earlier
 * responses.
 */
const namedArguments = (args: readonly unknown[]): object =>
  Object.fromEntries(
    args.map((value, at) => [
      at > 0 ? `data${at + 1}` : /^"?\d+"?$/.test(JSON.stringify(value)) ? "id" : "data",
      value,
    ]),
  );

function requestOf(
  method: string,
  { port, url, headers: all }: Handshake,
  atMs: number,
  names: readonly string[],
  body: object,
): OnPort {
  const address = new URL(url);
  if (address.searchParams.has("EIO"))
    for (const name of ENGINE_PARAMETERS) address.searchParams.delete(name);
  const {
    upgrade: _,
    accept: _accept,
    "last-event-id": _last,
    ...headers
  } = Object.fromEntries([...all, JSON_TYPE]);
  return {
    port,
    request: {
      atMs,
      method,
      url: address.href + names.map(fragmentOf).join(""),
      headers,
      body: Object.keys(body).length === 0 ? undefined : JSON.stringify(body),
      response: { status: 204, headers: [], text: "" },
    },
  };
}
