/** A small Redis client. It speaks RESP2 to the server on its own machine. */
import type { Connection, Sockets } from "../../../src/cluster/sockets.ts";
import { inputOf, withoutWaiting } from "../../engine/wire/input.ts";
import { readResp, respCommand, type RespValue } from "../../engine/wire/resp.ts";

/** A reply or an error. `text` is the string form of the reply, or null for nil. Arrays also have `items`. */
export type RedisReply =
  { readonly text: string | null; readonly items?: RespValue[] } | { readonly error: string };

export class ConnectionLost extends Error {
  /** Whether the server may have run the command. */
  readonly wasSent: boolean;

  constructor(wasSent: boolean) {
    super("the connection is gone");
    this.wasSent = wasSent;
  }
}

interface Asked {
  readonly onReply: (reply: RedisReply) => void;
  readonly reject: (error: ConnectionLost) => void;
}

/** Sends one command, and resolves with its reply. Rejects with `ConnectionLost` if the connection fails. */
export interface AskRedis {
  (...words: readonly string[]): Promise<RedisReply>;
  /**
   * Sends all commands in one write, and calls `onReply` for each reply as it arrives. Resolves with the last
   * reply.
   */
  pipeline(
    commands: readonly (readonly string[])[],
    onReply: (reply: RedisReply) => void,
  ): Promise<RedisReply>;
}

export function createRedisClient(sockets: Sockets, port: number): AskRedis {
  let connecting: Promise<Connection> | null = null;
  let asked: Asked | null = null;
  let received = Buffer.alloc(0);

  function connect(): Promise<Connection> {
    connecting ??= sockets.connect({ host: "127.0.0.1", port }).then((connection) => {
      connection.open({
        onBytes(bytes) {
          received = Buffer.concat([received, bytes]);
          for (let reply = take(); reply !== null; reply = take()) asked?.onReply(reply);
        },
        onClose() {
          connecting = null;
          received = Buffer.alloc(0);
          asked?.reject(new ConnectionLost(true));
        },
      });
      return connection;
    });
    return connecting;
  }

  /** Removes the next complete reply from the buffer, or returns null if none has fully arrived. */
  function take(): RedisReply | null {
    const input = inputOf(received);
    const value = withoutWaiting(readResp(input));
    if (value === undefined) return null;
    const isError = received.toString("latin1", 0, 1) === "-";
    received = received.subarray(input.position);
    if (Array.isArray(value)) return { text: String(value), items: value };
    return isError ? { error: String(value) } : { text: value === null ? null : String(value) };
  }

  async function send(
    commands: readonly (readonly string[])[],
    onReply?: (reply: RedisReply) => void,
  ): Promise<RedisReply> {
    let connection: Connection;
    try {
      connection = await connect();
    } catch {
      connecting = null;
      throw new ConnectionLost(false);
    }
    return new Promise((resolve, reject) => {
      let left = commands.length;
      asked = {
        onReply(reply) {
          onReply?.(reply);
          if (--left === 0) resolve(reply);
        },
        reject,
      };
      connection.write(Buffer.from(commands.map(respCommand).join("")));
    });
  }

  return Object.assign((...words: readonly string[]) => send([words]), { pipeline: send });
}
