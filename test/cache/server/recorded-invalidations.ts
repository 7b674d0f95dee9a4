/** Compares a server's invalidation messages with those recorded from Redis. */
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { connectRaw, type RawClient } from "../../support/raw-client.ts";
import type { ComparedServer, NamedServer } from "../../support/compared-servers.ts";

/**
 * What clients say, `a> GET k`, and what Redis 7.0.15 sends them after that, `a< "$1\r\n2\r\n"`. `{c}` is the
 * id of a client.
 */
const file = fileURLToPath(new URL("tracking.txt", import.meta.url));
const lines = readFileSync(file, "utf8")
  .split("\n")
  .filter((line) => line !== "");

type Names = "a" | "b" | "c";

export async function connect(ports: Readonly<Record<Names, number>>): Promise<{
  readonly clients: Readonly<Record<Names, RawClient>>;
  readonly withIds: (text: string) => string;
}> {
  const [a, b, c] = await Promise.all([ports.a, ports.b, ports.c].map(connectRaw));
  const clients = { a, b, c } as Record<Names, RawClient>;
  const id = (await clients.c.ask("CLIENT", "ID")).slice(1, -2);
  return { clients, withIds: (text) => text.replaceAll("{c}", id) };
}

/** Each server tells its own version. */
function known(reply: string): string {
  return reply.startsWith("%7") ? "hello" : reply;
}

/** In RESP3, or as a message of the channel that RESP2 uses for it. */
function isPushed(reply: string): boolean {
  return reply.startsWith(">") || reply.startsWith("*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n");
}

/**
 * Redis reports a change before it takes the next command. A node does so after two short timers and an
 * exchange of messages. They share this event loop, so counting its turns works on a busy computer too.
 */
async function waitForReports(): Promise<void> {
  for (let turn = 0; turn < 16; turn++) await sleep(1);
}

export function testRecordedInvalidations(servers: readonly NamedServer[]): void {
  // These comparisons and the NOLOOP test below mostly wait for the servers, so they run concurrently.
  describe.concurrent.each(servers)("client-side caching against %s", (_, start) => {
    let cluster: ComparedServer;
    beforeAll(async () => {
      cluster = await start();
    });
    afterAll(() => cluster.stop());

    test("sends the same invalidations as Redis, in the same order", async () => {
      const [one = 0, other = one] = cluster.ports;
      const { clients, withIds } = await connect({ a: one, b: other, c: other });
      const early: Readonly<Record<Names, string[]>> = { a: [], b: [], c: [] };

      /**
       * The next answer, or the message that is expected. Each node that holds a key reports its change. So
       * with several nodes a message may come once more, and before or after an answer.
       */
      async function heard(name: Names, expected: string): Promise<string> {
        const place = early[name].indexOf(expected);
        if (place >= 0) return early[name].splice(place, 1)[0] as string;
        for (;;) {
          const reply = known(await clients[name].next());
          if (cluster.ports.length === 1 || reply === expected || !isPushed(reply)) return reply;
          early[name].push(reply);
        }
      }

      let mayHaveWritten = false;
      for (const [at, line] of lines.entries()) {
        const name = line[0] as Names;
        const text = line.slice(3);
        if (line[1] === ">") {
          if (mayHaveWritten) await waitForReports();
          mayHaveWritten = !/^(?:CLIENT|GET|HELLO) /.test(text);
          clients[name].write(`${withIds(text)}\r\n`);
        } else {
          const expected = withIds(JSON.parse(text) as string);
          expect(await heard(name, expected), `line ${at + 1}: ${line}`).toBe(expected);
        }
      }
      for (const { socket } of Object.values(clients)) socket.destroy();
    });
  });
}
