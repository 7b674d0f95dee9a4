/** What every service must do, whichever package it uses. Each machine file has it among its own parts. */
import type { RunRecord } from "cache-sim/node";

const LONG_MS = 8000;

export const requests = {
  operations: {
    ask: { run: () => fetch("http://web/") },
  },
  // Requests come at their planned times, also while the service is down.
  clientsWait: false,
  // Asked at the end: the service answers again when all faults are over.
  audit: "ask",
  invariants: {
    "every request ends": ({ history }: RunRecord) =>
      history.flatMap(({ id, output }) => {
        const { oldestWaitsMs = 0 } = (output as { body?: { oldestWaitsMs?: number } } | null)?.body ?? {};
        return oldestWaitsMs > LONG_MS
          ? [`${id} found a request that had waited for ${oldestWaitsMs} ms`]
          : [];
      }),
  },
};
