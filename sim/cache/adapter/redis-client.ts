/** A small Redis client. It speaks RESP2 to the server on its own machine and sends one command at a time. */
import type { Connection, Sockets } from "../../../src/cluster/sockets.ts";
import { inputOf, withoutWaiting } from "../../services/wire/input.ts";
import { readResp, respCommand } from "../../services/wire/resp.ts";

/** A line, a number as text, or a value. Null stands for no value. */
export type RedisReply = { readonly text: string | null } | { readonly error: string };

export class ConnectionLost extends Error {
  /** Whether the server may have run the command. */
  readonly wasSent: boolean;

  constructor(wasSent: boolean) {
    super("the connection is gone");
    this.wasSent = wasSent;
  }
}

interface Asked {
  readonly resolve: (reply: RedisReply) => void;
  readonly reject: (error: ConnectionLost) => void;
}

/** @throws ConnectionLost */
export type AskRedis = (...words: readonly string[]) => Promise<RedisReply>;

export function createRedisClient(sockets: Sockets, port: number): AskRedis {
  let connecting: Promise<Connection> | null = null;
  let asked: Asked | null = null;
  let received = Buffer.alloc(0);

  function connect(): Promise<Connection> {
    connecting ??= sockets.connect({ host: "127.0.0.1", port }).then((connection) => {
      connection.open({
        onBytes(bytes) {
          received = Buffer.concat([received, bytes]);
          const reply = take();
          if (reply !== null) asked?.resolve(reply);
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

  /** Returns the reply once all of it has arrived. */
  function take(): RedisReply | null {
    const input = inputOf(received);
    const value = withoutWaiting(readResp(input));
    if (value === undefined) return null;
    const isError = received.toString("latin1", 0, 1) === "-";
    received = received.subarray(input.position);
    return isError ? { error: String(value) } : { text: value === null ? null : String(value) };
  }

  return async function ask(...words) {
    let connection: Connection;
    try {
      connection = await connect();
    } catch {
      connecting = null;
      throw new ConnectionLost(false);
    }
    return new Promise((resolve, reject) => {
      asked = { resolve, reject };
      connection.write(Buffer.from(respCommand(words)));
    });
  };
}
