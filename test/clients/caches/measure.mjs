// One round of `npm run bench -- embedded`: `node measure.mjs keyv|bentocache|URL KEY_COUNT` prints the CPU
// time of the import, a set and a hit. Each cache stores its values as JSON text.
import assert from "node:assert/strict";
import process from "node:process";

const KEY_COUNT = Number(process.argv[3]);
const CALL_COUNT = Math.max(30_000, KEY_COUNT);
const TTL_MS = 60_000;
const [, , name] = process.argv;

/** Imports the cache, and returns a function that creates it. */
async function load() {
  if (name === "keyv") {
    const { Keyv } = await import("keyv");
    return () => new Keyv({ serialize: JSON.stringify, deserialize: JSON.parse });
  }
  if (name !== "bentocache") return (await import(name)).createCache;
  const { BentoCache, bentostore } = await import("bentocache");
  const { memoryDriver } = await import("bentocache/drivers/memory");
  return () => {
    const memory = bentostore().useL1Layer(memoryDriver({ serialize: true, maxItems: 2 * KEY_COUNT }));
    const bento = new BentoCache({ default: "memory", stores: { memory } });
    return { get: (key) => bento.get({ key }), set: (key, value, ttl) => bento.set({ key, value, ttl }) };
  };
}

function cpuUs() {
  const { user, system } = process.cpuUsage();
  return user + system;
}

const beforeUs = cpuUs();
const create = await load();
const importMs = (cpuUs() - beforeUs) / 1000;

const cache = create();
const keys = Array.from({ length: KEY_COUNT }, (_, id) => `user:${id}`);
const userOf = (id) => ({ id, name: "Ada Lovelace", email: "ada@example.com", roles: ["author", "admin"] });

async function measureCalls() {
  const startUs = cpuUs();
  for (let i = 0; i < CALL_COUNT; i++) await cache.set(keys[i % KEY_COUNT], userOf(i % KEY_COUNT), TTL_MS);
  const writtenUs = cpuUs();
  for (let i = 0; i < CALL_COUNT; i++) assert.equal((await cache.get(keys[i % KEY_COUNT])).id, i % KEY_COUNT);
  return { setUs: (writtenUs - startUs) / CALL_COUNT, hitUs: (cpuUs() - writtenUs) / CALL_COUNT };
}

const cold = await measureCalls();
const warm = await measureCalls();
assert.notEqual(await cache.get(keys[0]), await cache.get(keys[0]), "each hit must parse its own copy");
process.stdout.write(JSON.stringify({ importMs, coldSetUs: cold.setUs, coldHitUs: cold.hitUs, ...warm }));
