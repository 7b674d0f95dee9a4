import type { ClientSide } from "../contract/workload.ts";

/** The default client behaviour: send each operation as planned, and keep no state between operations. */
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
