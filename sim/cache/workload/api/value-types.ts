/** Tests values of every supported type, in the forms in which programs and libraries create them. */
import { ms } from "@phyxius/clock";
import { NEAR_STALE_MS } from "../../adapter/cache-settings.ts";
import { type ApiCall, API_NAMESPACE, FOREVER_MS, isUnanswered, must, SPARE_MS } from "./api-call.ts";

const ADDRESS = { city: "London" };
const BYTES = Uint8Array.of(0, 137, 80, 78, 71, 255);
/** Imitates `Object.prototype` of another JavaScript realm, such as a test runner's. */
const REALM: unknown = Object.create(null, { isPrototypeOf: { value: () => true } });

/** Adds a hidden symbol property, as libraries do to recognize their objects. */
function marked<Value extends object>(value: Value): Value {
  return Object.defineProperty(value, Symbol("observed"), { value: true });
}

export const VALUES: readonly unknown[] = [
  1,
  { name: "Ada" },
  "text",
  ["a", 2],
  true,
  { name: null },
  0,
  [],
  // An object that is referenced twice.
  { home: ADDRESS, work: ADDRESS },
  { change: -0, note: undefined },
  -0,
  marked({ name: "Ada" }),
  marked(["a", 2]),
  // A view of part of a larger buffer.
  BYTES.subarray(1, 5),
  "Zo\u00eb",
  { "\u540d\u524d": "\u6771\u4eac \ud83d\ude42" },
  "cut within a character: \ud83d",
  // Query string parsers create objects without a prototype.
  Object.assign(Object.create(null) as object, { page: "2" }),
  Object.assign(Object.create(REALM as object) as object, { page: "2" }),
  Object.freeze({ isDone: false }),
  new Proxy({ items: new Proxy([1], {}) }, {}),
  {
    get total() {
      return 2.5e-7;
    },
  },
  { ["__proto__"]: "a key like any other" },
  "",
  null,
];

/** Formats a value for comparison, including -0 and byte arrays, which JSON cannot represent. */
export function say(value: unknown): string {
  if (value instanceof Uint8Array) return `bytes ${value.join(" ")}`;
  return JSON.stringify(value, (_name, part: unknown) => (Object.is(part, -0) ? "-0" : part)) ?? "nothing";
}

const WAYS = [oneAfterTheOther, allAtOnce, changedOutside];

export async function types(apiCall: ApiCall): Promise<void> {
  await WAYS[apiCall.number % WAYS.length]?.(apiCall);
}

/** Overwrites a value with one of another type, and makes near copies of both. */
async function oneAfterTheOther({ cache, clock, id, number, left }: ApiCall): Promise<void> {
  const part = cache.namespace(API_NAMESPACE);
  const key = `types ${id}`;
  const before = VALUES[number % VALUES.length];
  const value = VALUES[(number + 1) % VALUES.length];
  for (const next of [before, value]) {
    await part.set(key, next, FOREVER_MS, left());
    await part.get(key, left());
  }
  if (left().deadlineMs <= NEAR_STALE_MS + SPARE_MS) return;
  await clock.sleep(ms(NEAR_STALE_MS + SPARE_MS));
  const found = say(await part.get(key, left()));
  must(found === say(value), `${say(value)} was written, and ${found} was found`);
}

/** Checks that mutating an object passed to or returned by the cache does not change the cached value. */
async function changedOutside({ cache, clock, id, number, left }: ApiCall): Promise<void> {
  const part = cache.namespace(API_NAMESPACE);
  const key = `changed ${id}`;
  const value = number % 2 === 0 ? { items: [number] } : Uint8Array.of(number % 256, 1, 2);
  const written = say(value);
  const writing = part.set(key, value, FOREVER_MS, left());
  change(value);
  await writing;
  // Read several times, because later reads may be served from the node's local (near) copy, which must not
  // be affected either.
  for (let reads = 0; reads < 3; reads++) {
    const found = await part.get<typeof value>(key, left());
    must(
      say(found) === written,
      `${written} was written, and ${say(found)} was found after others were changed`,
    );
    if (found !== undefined) change(found);
    if (reads === 0) await clock.sleep(ms(SPARE_MS));
  }
}

function change(value: { readonly items: number[] } | Uint8Array): void {
  if (value instanceof Uint8Array) {
    // The bytes must own their buffer, because sending them to a worker thread sends the whole buffer.
    must(value.buffer.byteLength === value.length, "bytes were found that share their memory with others");
    value.fill(7);
  } else value.items.push(0);
}

const DIGITS = "1234567890123456789";
/**
 * The TTL of the batch's values. It is short, because there are many of them and every export has to include
 * them.
 */
const MANY_MS = 10_000;

/**
 * Writes every value to its own key in one batch. Most keys have the previous key as a prefix, as numbered
 * keys often do.
 */
async function allAtOnce({ cache, id, mayBeFlushed, left }: ApiCall): Promise<void> {
  const values = new Map(
    VALUES.map((value, place) => {
      const number = DIGITS.slice(0, place);
      return [place > DIGITS.length ? `\u6771\u4eac ${place} ${id}` : `${id} ${number}`, value];
    }),
  );
  const written = await cache.setMany(values, MANY_MS, left());
  for (const [key, found] of await cache.getMany(values.keys(), left())) {
    const value = say(values.get(key));
    if (found.status === "hit") {
      must(say(found.value) === value, `${value} was written to "${key}", and ${say(found.value)} was found`);
    } else if (mayBeFlushed !== true) {
      const isMissed = written.get(key)?.status === "stored" && !isUnanswered(found);
      must(!isMissed, `${value} was written to "${key}", which is a ${found.status}`);
    }
  }
}
