/** Finds the keys that a call of the cache has used, and the durations that the script has given it. */
import { type Duration, type TrackedCall, ttlDuration } from "../../campaign/script/tracked-call.ts";
import type { KeyCommand, Ttl } from "../../engine/contract/key-command.ts";
import type { KeyAccess } from "./perform-call.ts";

interface Call {
  readonly namespace: string | null;
  readonly method: string;
  readonly args: readonly unknown[];
}

type Options = Readonly<Record<string, unknown>>;

export function keysAndDurations(
  { namespace, method, args }: Call,
  accesses: ReadonlyMap<string, KeyAccess>,
  defaultTtlMs: number,
): Pick<TrackedCall, "keys" | "resetKeys" | "durations"> {
  const nameOf = (key: unknown): string => JSON.stringify([namespace, key]);
  if (method === "release") return { keys: [nameOf(args[0])], resetKeys: [nameOf(args[0])] };
  // The second argument of a write is its value, whose fields are no options.
  const hasOptions = args.length > (method === "set" ? 2 : method === "compareAndSet" ? 3 : 1);
  const options = Object(hasOptions ? args.at(-1) : undefined) as Options;
  const durations = ["waitMs", "deadlineMs", "loadMs", "waitForOthersMs"].flatMap((name): Duration | [] => {
    const ms = options[name];
    return typeof ms === "number" ? { kind: "timeout", name: `a ${name} of ${ms}`, ms } : [];
  });
  const isGiven = (ms: number): boolean =>
    ms !== defaultTtlMs || args.includes(ms) || options["ttlMs"] !== undefined;
  const resetKeys: string[] = [];
  for (const [key, { commands }] of accesses) {
    const keys = [nameOf(key)];
    for (const command of commands) {
      if (command.type === "lock" && command.token !== undefined && options["ttlMs"] !== undefined)
        durations.push({ kind: "lease", name: `a lease of ${command.ttlMs} ms`, ms: command.ttlMs, keys });
      if (command.type === "delete") resetKeys.push(...keys);
      const ttl = writtenTtl(command);
      if (ttl === undefined || ttl.isKept === true) continue;
      resetKeys.push(...keys);
      if (!isGiven(ttl.maxMs)) continue;
      for (const ms of new Set([ttl.maxMs, ttl.maxMs + (ttl.staleMs ?? 0)]))
        durations.push(ttlDuration(ms, keys));
    }
  }
  return {
    keys: accesses.size === 0 ? undefined : Array.from(accesses.keys(), nameOf),
    resetKeys,
    durations: durations.filter(({ ms }) => ms > 0 && ms < Infinity),
  };
}

function writtenTtl(command: KeyCommand): Omit<Ttl, "minMs"> | undefined {
  if (command.type === "touch") return command.isTouched === true ? { maxMs: command.ttlMs } : undefined;
  if (command.type === "update") return command.attempts.at(-1)?.next?.ttl;
  if (command.type === "compareAndSet" && command.isSet !== true) return undefined;
  if (command.type === "load" && command.value === null) return { maxMs: command.negativeTtlMs ?? 0 };
  return "ttl" in command ? command.ttl : undefined;
}
