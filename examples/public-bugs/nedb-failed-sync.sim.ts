import { defineSystem, program } from "cache-sim/node";
import { requests } from "./requests.ts";

export const system = defineSystem({
  machines: {
    web: program("./nedb-failed-sync.mjs"),
  },
  ...requests,
});
