import { defineSystem, program, redis } from "cache-sim/node";
import { requests } from "./requests.ts";

export const system = defineSystem({
  machines: {
    web: program("./bee-queue-scripts.mjs"),
    redis: redis({ persistence: "always" }),
  },
  ...requests,
});
