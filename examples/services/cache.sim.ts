/**
 * The cache as it is deployed: three nodes of `phyxius-cache`, and the Redis clients that services use.
 *
 *     npx cache-sim run partition-heal crash-restart --system ./examples/services/cache.sim.ts --seeds 1..5
 */
import { cache, defineSystem } from "cache-sim/node";
import { Redis } from "ioredis";
import { createClient } from "redis";

interface Client {
  get(key: string): Promise<string | null>;
  set(key: string, value: string): Promise<unknown>;
  del(key: string): Promise<unknown>;
}

// Neither client sends a command twice: the first one may have been carried out, and others may have written
// since.
const packages = [
  (host: string): Client =>
    quiet(new Redis({ host, autoResendUnfulfilledCommands: false, maxRetriesPerRequest: 0 })),
  (host: string): Client => {
    const client = quiet(createClient({ url: `redis://${host}`, disableOfflineQueue: true }));
    void client.connect();
    return client;
  },
];

/** Errors of connections show in the commands that fail. */
function quiet<Emitter extends { on(event: "error", listener: () => void): unknown }>(
  client: Emitter,
): Emitter {
  client.on("error", () => {});
  return client;
}

const clients = new Map<string, Client>();
let calls = 0;

/** Each node is asked through both packages in turn. */
function clientOf(node: string): Client {
  const index = calls++ % packages.length;
  const name = `${node} ${index}`;
  const client = clients.get(name) ?? (packages[index] as (typeof packages)[number])(node);
  clients.set(name, client);
  return client;
}

export const system = defineSystem({
  machines: { cache: cache({ count: 3 }) },
  model: "register",
  operations: {
    get: { weight: 2, run: ({ machine, key }) => clientOf(machine).get(key) },
    set: {
      input: (_, operation) => operation,
      run: ({ machine, key, input }) => clientOf(machine).set(key, input),
    },
    delete: { run: ({ machine, key }) => clientOf(machine).del(key) },
  },
  audit: "get",
});
