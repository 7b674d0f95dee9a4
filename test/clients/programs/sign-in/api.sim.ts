import { defineSystem, program, recorded, smtp } from "cache-sim/node";

export const system = defineSystem({
  machines: { api: program("./server.mjs"), mail: smtp() },
  operations: recorded("./requests.yaml"),
  variants: {
    racy: { summary: "Requests overlap." },
    fixed: { summary: "One at a time.", env: { FIXED: 1 } },
  },
  checks: { "no-races": "fail" },
});
