import type { Route } from "../route.ts";

export const clean = {
  brief: "Delete what earlier commands have kept on disk",
  intro: `Empties the disk cache: compiled code, migrated databases, and what runs
without faults have found. That changes no result. The next command takes
longer, and fills it again.`,
  outro: "",
  flags: {},
} satisfies Route;
