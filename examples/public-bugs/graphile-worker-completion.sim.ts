import { defineSystem, postgres, program } from "cache-sim/node";
import { requests } from "./requests.ts";

export const system = defineSystem({
  machines: {
    web: program("./graphile-worker-completion.mjs"),
    db: postgres({ server: "installed" }),
  },
  ...requests,
});
