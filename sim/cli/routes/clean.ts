import type { Route } from "../route.ts";

export const clean = {
  brief: "Empty the disk cache",
  intro: `Empties the disk cache: compiled code, migrated databases, and the results of
fault-free runs. Test results do not change, but the next command takes longer
while it refills the cache.`,
  outro: "",
  flags: {},
} satisfies Route;
