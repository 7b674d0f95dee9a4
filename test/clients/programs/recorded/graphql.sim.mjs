import { defineSystem, program, recorded, tests } from "cache-sim/node";

export const system = defineSystem({
  machines: { api: program("../procedures/graphql.mjs", { env: { DATABASE: "state.json" } }) },
  operations: recorded(tests("./graphql-tests.mjs")),
  checks: { "no-races": "fail" },
});
