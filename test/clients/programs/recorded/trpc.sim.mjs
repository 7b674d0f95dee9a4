import { defineSystem, program, recorded, tests } from "cache-sim/node";

export const system = defineSystem({
  machines: { api: program("../procedures/trpc.mjs", { env: { DATABASE: "state.json" } }) },
  operations: recorded(tests("./trpc-tests.mjs")),
  checks: { "no-races": "fail" },
});
