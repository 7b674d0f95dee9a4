import type { ClientSide } from "../contract/workload.ts";

/** Clients that send what the plan says and remember no answers. */
export const plainClientSide: ClientSide = {
  request: (_operation, request) => request,
  answered() {},
  machineCrashed() {},
  traceCall: ({ key, f, input }) => ({ kind: "call", key, f, input }),
  traceAnswer: ({ result, error, output }) => ({ result, value: null, error, output }),
  recorded: (_operation, { result, output = null }) => ({
    kind: "call",
    value: null,
    ttlMs: null,
    output: result === "ok" ? output : null,
  }),
  loads: () => [],
};
