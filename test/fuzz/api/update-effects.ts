/** Models every read-modify-write call: its documented effect in each state of the key. */
import type { EntryChange } from "../../../src/index.ts";
import { oneOf } from "../harness/random.ts";
import { type Call, DEFAULT_TTL_MS, type DrawCall, drawTtl, entryOf, PRESENT } from "./drawn-calls.ts";
import { freshOf, type StoredKeyState, untaggedState } from "./key-states.ts";

/**
 * An update keeps the existing value's tags. Unless a TTL is given, it also keeps the expiry and the stale
 * period.
 */
function updated(
  fresh: StoredKeyState | null,
  value: unknown,
  ttlMs: number | undefined,
): StoredKeyState | null {
  if (value === undefined) return null;
  if (fresh !== null && ttlMs === undefined) return { ...fresh, value };
  return { ...untaggedState(value, ttlMs ?? DEFAULT_TTL_MS), tags: fresh?.tags ?? [] };
}

function asUpdate(name: string, run: Call["run"], result: unknown, next?: StoredKeyState | null): Call {
  return { name, kind: "update", run, result, next, ends: { isChanged: next !== undefined } };
}

const update: DrawCall = (held, pick) => {
  const [fresh, ttlMs] = [freshOf(held), drawTtl(pick)];
  const change = oneOf<(value: unknown) => unknown>(pick, [
    (old) => old,
    (old) => [String(old)],
    () => undefined,
    () => null,
  ]);
  const value = change(fresh?.value);
  const isLeft = value !== undefined && value === fresh?.value && ttlMs === undefined;
  const next = isLeft ? undefined : updated(fresh, value, ttlMs);
  const run: Call["run"] = ({ part, key, options }) => part.update(key, change, ttlMs, options);
  return asUpdate(`update to ${JSON.stringify(value)} for ${ttlMs} ms`, run, value, next);
};

const updateEntry: DrawCall = (held, pick) => {
  const [fresh, entry, ttlMs] = [freshOf(held), entryOf(held), drawTtl(pick)];
  const next = oneOf(pick, [
    undefined,
    ...[8, null, fresh?.value, undefined].map((value) => ({ value, ttlMs })),
  ]);
  const run: Call["run"] = ({ part, key, options, version }) =>
    part.updateEntry(
      key,
      (seen) => ({ next, result: seen?.version === version ? { ...seen, version: PRESENT } : seen }),
      options,
    );
  return asUpdate(
    `updateEntry to ${JSON.stringify(next)}`,
    run,
    entry,
    next && updated(fresh, next.value, ttlMs),
  );
};

const increment: DrawCall = (held, pick) => {
  const [fresh, ttlMs, by] = [freshOf(held), drawTtl(pick), oneOf(pick, [undefined, -7, 0.5])];
  const name = `increment by ${by} for ${ttlMs} ms`;
  const run: Call["run"] = ({ part, key, options }) => part.increment(key, by, ttlMs, options);
  if (fresh?.value === null) return asUpdate(name, run, { code: "invalid-value" });
  const sum = Number(fresh?.value ?? 0) + (by ?? 1);
  return asUpdate(name, run, sum, updated(fresh, sum, ttlMs));
};

const failingUpdate: DrawCall = (_held, pick) => {
  const thrown = new RangeError("the program does not like the value");
  const [change, result] = oneOf<readonly [() => unknown, unknown]>(pick, [
    [
      () => {
        throw thrown;
      },
      thrown,
    ],
    [() => ({ next: { value: 8, ttlMs: oneOf(pick, [0, -1, Number.NaN]) } }), { code: "invalid-ttl" }],
    [() => ({ next: { value: Number.NaN } }), { code: "invalid-value" }],
    [() => Promise.resolve({ next: { value: 8 } }), { code: "invalid-value" }],
  ]);
  const run: Call["run"] = ({ part, key, options }) =>
    part.updateEntry(key, change as () => EntryChange<void>, options);
  return asUpdate("updateEntry with a wrong function", run, result);
};

export const UPDATES: readonly DrawCall[] = [
  update,
  update,
  updateEntry,
  updateEntry,
  increment,
  failingUpdate,
];
