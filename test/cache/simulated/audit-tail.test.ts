import { expect, test } from "vitest";
import { createAuditTail } from "../../../sim/cache/monitors/event-watches.ts";
import type { AuditEntry, CacheEvent } from "../../../src/index.ts";

const events = Array.from({ length: 9 }, (_, place): CacheEvent => {
  return { type: "cache.get.miss", operation: `n1@1#${place}`, key: "k" };
});
const entries = events.map((event): AuditEntry => ({ ...event, wallMs: 0, monoMs: 0 }));

test.each([
  { name: "the last entries, in order", kept: entries.slice(-4), level: 0 },
  { name: "others besides", kept: entries.slice(-5), level: 4 },
  { name: "too few", kept: entries.slice(-4, -1), level: 1 },
  { name: "the oldest last", kept: [...entries.slice(-3), ...entries.slice(-4, -3)], level: 4 },
])("an audit log with $name", ({ kept, level }) => {
  const tail = createAuditTail(4);
  for (const event of events) tail.note(event);
  expect(tail.gauge({ getAuditLog: () => kept }).level).toBe(level);
});
