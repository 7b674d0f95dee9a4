/** Infers a row's purpose from its values and from its request's traffic. */
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import type { Effect } from "../../stores/effect.ts";
import { jsonOrText } from "../../stores/store.ts";
import { renamed } from "../aliases.ts";
import { answersOf, type Observation } from "../observation.ts";
import { isTime, type RowChange, valuesIn } from "../outcome.ts";
import { trialClock } from "../trial-clock.ts";

/** The minimum lifetime of a credential. Leases and job delays are shorter. */
const LIFETIME_MS_MIN = 120_000;
const SECRET = /^[\w.+/=-]{16,}$/;

const keysOf = ({ row, keyFields }: Effect): unknown[] => keyFields.flatMap((name) => valuesIn(row[name]));

function msOf(time: unknown): number {
  const number = Number(time);
  if (Number.isNaN(number)) return Date.parse(`${String(time).slice(0, 16).replace(" ", "T")}Z`);
  return number * 1000 < 2 * trialClock.startMs ? number * 1000 : number;
}

/**
 * Finds the session and token tables, whose rows the next login or email replaces. Their rows expire, or hold
 * a secret that the client receives or sends.
 *
 * @param seen a fault-free run of the request
 */
export function credentialTables(seen: Observation): Set<string> {
  const { calls, effects, aliases } = seen;
  const nowMs = trialClock.startMs + (calls.at(-1)?.sentAt.timeUs ?? 0) / 1000;
  const own = calls.filter(({ from }) => from === CLIENTS);
  const textOf = (value: unknown): string => JSON.stringify(renamed(value, aliases));
  const given = textOf(own.map(({ request }) => request.summary));
  const inHeaders = textOf(
    own.map(({ request, answer }) => [request.headers, answer?.headers?.["set-cookie"]]),
  );
  const mails = effects.filter(({ table, keyFields }) => table === "mails" && keyFields.length === 0);
  const inBodies = JSON.stringify([answersOf(seen).map(({ body }) => body), mails]);
  const ids = new Set(effects.filter(({ keyFields }) => /^_?id$/.test(keyFields.join())).flatMap(keysOf));
  const isSecret = (value: unknown): boolean =>
    typeof value === "string" &&
    SECRET.test(value) &&
    !given.includes(value) &&
    (inHeaders.includes(value) || (inBodies.includes(value) && !ids.has(value)));
  const expires = (value: unknown): boolean => isTime(value) && msOf(value) > nowMs + LIFETIME_MS_MIN;
  return new Set(
    effects
      .filter(({ row }) => valuesIn(row).some((value) => expires(value) || isSecret(value)))
      .map(({ table }) => table),
  );
}

/**
 * The parent tables of a cascading delete: other deleted rows reference their rows, but not the other way
 * round.
 */
export function ownerTables({ effects }: Observation): Set<string> {
  const deleted = effects.filter(({ count }) => count < 0);
  function refersTo({ row, keyFields }: Effect, other: Effect): boolean {
    const fields = Object.entries(row).filter(([name]) => name !== keyFields.join());
    const values = valuesIn(fields.map(([, value]) => value));
    return other.keyFields.length === 1 && keysOf(other).some((key) => values.includes(key));
  }
  const isPartOf = (part: Effect, owner: Effect): boolean =>
    part.table !== owner.table && refersTo(part, owner) && !refersTo(owner, part);
  return new Set(
    deleted.filter((owner) => deleted.some((part) => isPartOf(part, owner))).map(({ table }) => table),
  );
}

/**
 * Whether the change is like a "last seen" update: a timestamp, perhaps ids and IP addresses, and nothing
 * from the request body.
 */
export function isTimestamp({ before, after }: RowChange, seen: Observation): boolean {
  const changed = [...(after ?? [])].filter(([name, value]) => before?.get(name) !== value);
  const sent = seen.calls
    .filter(({ from }) => from === CLIENTS)
    .flatMap(({ request }) => valuesIn(jsonOrText(request.body ?? "")));
  const isIncidental = (value: string): boolean =>
    value === "a time" ||
    (!sent.some((each) => JSON.stringify(each) === value) &&
      (before === null ? /\d|^(?:new|null)$/.test(value) : /^"[\da-f:]*(?:\d+\.){3}\d+"$/.test(value)));
  return changed.some(([, value]) => value === "a time") && changed.every(([, value]) => isIncidental(value));
}
