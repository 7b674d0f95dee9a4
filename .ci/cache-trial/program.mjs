// The example of the original brief, in a project that has only phyxius-cache.
import assert from "node:assert/strict";
import { createCache } from "phyxius-cache";
import { createControlledClock } from "phyxius-cache/clock";
import { createJournal } from "phyxius-cache/journal";

const cache = createCache();
await cache.set("user:123", { name: "John", email: "john@example.com" }, 60_000);
await cache.set("session:abc", { userId: "123", roles: ["user"] }, 1_800_000);
assert.deepEqual(await cache.get("user:123"), { name: "John", email: "john@example.com" });
assert.equal(cache.getStats().hitRate, 1);
const recent = cache.getAuditLog({ type: "cache.get", since: Date.now() - 60_000 });
assert.deepEqual(
  recent.map(({ type }) => type),
  ["cache.get.started", "cache.get.hit"],
);

const clock = createControlledClock(0);
const journal = createJournal();
const controlled = createCache({ clock, journal });
await controlled.set("key1", "value1", 60_000);
clock.advance(30_000);
assert.equal(await controlled.get("key1"), "value1");
assert.equal(journal.filter(({ type }) => type.includes("error")).length, 0);
console.log("the program ran");
