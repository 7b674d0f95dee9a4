/**
 * Performs a socket action behind a `fetch`-like interface. Each request opens its own connection, with its
 * own handshake and subscriptions, so it can go to any machine at any time and does not depend on earlier
 * requests.
 */
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import { isErrorBody } from "../../calls/error-body.ts";
import type { Effect } from "../../stores/effect.ts";
import { type Message, type SocketRequest, socketRequestOf } from "./socket-request.ts";
import { type Platform, SocketRefusal, TRANSPORTS } from "./transports.ts";
import { isOnSocket } from "./methods.ts";
import { fieldsOf } from "../openapi/json.ts";

export interface SocketHost extends Platform {
  /** Waits until the server has had time to process a message that gets no acknowledgement. */
  readonly settle: () => Promise<void>;
  /** Runs `work` without attributing it to the current operation, and then resumes that operation. */
  readonly aside: <T>(work: () => Promise<T>) => Promise<T>;
  /**
   * Collects the messages that listening clients receive. If it is undefined, they disconnect immediately.
   */
  readonly pushes?: Effect[] | undefined;
}

interface Connection {
  readonly number: number;
  /** Rejects when the connection ends. */
  readonly ended: Promise<never>;
  readonly opened: Promise<void>;
  /**
   * Resolves to the acknowledgement. If none is requested, resolves to an error message received in the
   * meantime, or undefined.
   */
  send(message: Message): Promise<unknown>;
  close(): void;
}

/** Wraps `fetch` so that it also handles socket pseudo-methods. `clientOf` is called only for those. */
export const withSockets =
  (plain: typeof fetch, clientOf: () => SocketClient): typeof fetch =>
  (url, init) =>
    typeof url === "string" && init?.method !== undefined && isOnSocket(init.method)
      ? clientOf().fetch(url, init)
      : plain(url, init);

/** A socket message has no status code, so any `error` field marks it as an error. */
const isError = (data: unknown): boolean => isErrorBody(data) || Boolean(fieldsOf(data)["error"]);

export class SocketClient {
  private readonly host: SocketHost;
  private readonly kept = new Map<string | undefined, Connection>();
  private listenerCount = 0;

  constructor(host: SocketHost) {
    this.host = host;
  }

  /** Responds with 202 for a message without an acknowledgement. Rejects if the connection breaks. */
  async fetch(url: string, init: RequestInit): Promise<Response> {
    const { Response } = this.host.global;
    try {
      const body = await this.perform(socketRequestOf(url, init), init.signal);
      if (body === undefined) return new Response(null, { status: 202 });
      return Response.json(body, { status: isError(body) ? 400 : 200 });
    } catch (error) {
      if (!(error instanceof SocketRefusal)) throw error;
      return new Response(error.message, { status: error.status });
    }
  }

  close(): void {
    for (const connection of this.kept.values()) connection.close();
  }

  private async perform(request: SocketRequest, signal: RequestInit["signal"]): Promise<unknown> {
    const { aside, settle, pushes } = this.host;
    const { message, subscriptions, shared } = request;
    signal?.throwIfAborted();
    const aborted = new Promise<never>((_, reject) =>
      signal?.addEventListener("abort", () => reject(signal.reason as Error)),
    );
    aborted.catch(() => {});
    const connection = this.kept.get(shared) ?? (await aside(() => Promise.resolve(this.connect(request))));
    const whileOpen = <T>(work: Promise<T>): Promise<T> => Promise.race([connection.ended, aborted, work]);
    let stays = false;
    try {
      await aside(async () => {
        // Wait before sending, because a server may register its handlers only after it has looked up the
        // user.
        await whileOpen(connection.opened.then(settle));
        for (const each of subscriptions) await whileOpen(connection.send(each));
      });
      if (shared !== undefined) {
        stays = true;
        this.kept.set(shared, connection);
        connection.ended.catch(() => this.kept.delete(shared));
      }
      if (message !== undefined) return await whileOpen(connection.send(message));
      stays ||= pushes !== undefined;
      return stays ? { listener: connection.number } : {};
    } finally {
      if (!stays) await aside(() => (connection.close(), settle()));
    }
  }

  private connect(request: SocketRequest): Connection {
    const { settle, pushes } = this.host;
    const listener = request.message === undefined ? ++this.listenerCount : 0;
    let [open, end] = [(): void => {}, (_error: Error): void => {}];
    const opened = new Promise<void>((resolve) => void (open = resolve));
    const ended = new Promise<never>((_, reject) => void (end = reject));
    ended.catch(() => {});
    let refusal: unknown;
    const connect = TRANSPORTS[request.transport] as (typeof TRANSPORTS)[string];
    const transport = connect(
      request,
      {
        opened: open,
        ended: end,
        received(table, data) {
          // graphql-ws reports errors with `type: "error"`, and NestJS with `{ status: "error" }`.
          if (isError(data) || fieldsOf(data)["type"] === "error" || table.endsWith(" error"))
            refusal = { error: data ?? table };
          const row = { listener, instance: request.url.hostname, data };
          if (listener > 0)
            pushes?.push({ machine: CLIENTS, table, row, keyFields: [], count: 1, isTemporary: true });
        },
      },
      this.host,
    );
    return {
      number: listener,
      opened,
      ended,
      send(message) {
        refusal = undefined;
        return transport.send(message) ?? settle().then(() => refusal);
      },
      close: () => transport.close(),
    };
  }
}
