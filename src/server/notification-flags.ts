/** The events of keyspace notifications, and the setting `notify-keyspace-events` that selects them. */

export const EVENT_FLAGS = {
  del: "g",
  expire: "g",
  persist: "g",
  restore: "g",
  rename_from: "g",
  rename_to: "g",
  move_from: "g",
  move_to: "g",
  copy_to: "g",
  set: "$",
  setrange: "$",
  setbit: "$",
  append: "$",
  incrby: "$",
  incrbyfloat: "$",
  sadd: "s",
  srem: "s",
  spop: "s",
  sinterstore: "s",
  sunionstore: "s",
  sdiffstore: "s",
  hset: "h",
  hdel: "h",
  hincrby: "h",
  hincrbyfloat: "h",
  expired: "x",
  evicted: "e",
  new: "n",
  keymiss: "m",
} as const;

export type KeyEvent = keyof typeof EVENT_FLAGS;

/** The event classes that the flag `A` abbreviates. */
const ALL = "g$lshzxetd";
const FLAGS = `${ALL}nKEm`;

/**
 * Normalizes the flags: expands `A`, removes duplicates and sorts them as Redis does. Returns null if a flag
 * is unknown.
 */
export function parseFlags(text: string): string | null {
  const given = text.split("A").join(ALL).split("");
  if (!given.every((flag) => FLAGS.includes(flag))) return null;
  return FLAGS.split("")
    .filter((flag) => given.includes(flag))
    .join("");
}

export function formatFlags(flags: string): string {
  return flags.replace(ALL, "A");
}
