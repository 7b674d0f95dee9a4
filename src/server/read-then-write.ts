/**
 * Runs an unconditional command, such as DEL or EXPIRE, under a policy without atomic read-modify-write. The
 * write does not depend on the value read, so no other client's update is lost. Only the reply may reflect a
 * slightly older state.
 */
import { WITH_END } from "../operations/exact-end.ts";
import { expiryIn, optionsFor } from "./commands/expiry.ts";
import { Slot } from "./commands/slot.ts";
import type { ClientKeys } from "./tracking/client-keys.ts";

export async function readThenWrite<Result>(
  keyed: ClientKeys,
  key: string,
  work: (slot: Slot) => Result,
): Promise<Result> {
  const entry = await (keyed.readUntracked ?? keyed.read)(key, WITH_END);
  const slot = new Slot(entry.value, expiryIn(entry));
  const result = work(slot);
  const next = slot.next();
  if (next === undefined) return result;
  const { expiry, events } = slot;
  if (slot.isEmpty) await keyed.delete(key);
  else if (events.some((event) => event !== "expire" && event !== "persist"))
    await keyed.set(key, next.value, expiry.ttlMs, optionsFor(expiry));
  else if (!(await keyed.touch(key, expiry.ttlMs, optionsFor(expiry)))) return work(new Slot(undefined));
  return result;
}
