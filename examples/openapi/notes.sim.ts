import { defineSystem, openapi, program } from "cache-sim/node";

export const system = defineSystem({
  machines: { notes: program("./notes.mjs", { env: { PORT: 3000 } }) },
  operations: openapi("./openapi.yaml"),
});
