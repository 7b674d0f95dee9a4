import { defineSystem, program, tests } from "cache-sim/node";

export const system = defineSystem({
  machines: { counter: program("./counter.mjs", { env: { PORT: 3000 } }) },
  operations: tests("./counter.e2e.mjs"),
});
