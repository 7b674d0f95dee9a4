/**
 * A BullMQ queue on a real Redis. The variant `hasty` pays twice after a stall, and `careful` does not:
 *
 *     npx cache-sim run ./examples/job-queue/stalls.yaml --system ./examples/job-queue/payouts.sim.ts --seeds 1..5
 *
 * Needs Linux, `apt-get install redis-server gcc libc6-dev`, and `npm install bullmq ioredis`.
 */
import { defineSystem, http, program, redis } from "cache-sim/node";

const env = { PORT: 80, REDIS_URL: "redis://queue" };

export const system = defineSystem({
  machines: {
    api: program("./api.mjs", { env }),
    worker: program("./worker.mjs", { count: 2, env }),
    queue: redis({ persistence: "always" }),
    bank: http({
      state: () => ({ paid: [] as string[], keys: new Set<unknown>() }),
      delayMs: [200, 600],
      trouble: {},
      routes: {
        "POST /transfers": ({ body, headers, state }) => {
          const key = headers["idempotency-key"];
          if (key === undefined || !state.keys.has(key)) state.paid.push((body as { id: string }).id);
          state.keys.add(key);
          return { status: "paid" };
        },
        "GET /transfers": ({ state }) => state.paid,
      },
    }),
  },
  operations: {
    pay: {
      input: (draw, id) => ({ id, amount: draw.int("amount", 1, 100) }),
      run: ({ machine, input }) =>
        fetch(`http://${machine}/payouts`, { method: "POST", body: JSON.stringify(input) }),
    },
    statement: { weight: 0, run: async () => (await fetch("http://bank/transfers")).json() },
  },
  audit: "statement",
  invariants: {
    "nobody is paid twice": ({ history }) => {
      const paid = (history.findLast(({ f }) => f === "statement")?.output ?? []) as string[];
      return paid.filter((id, index) => paid.indexOf(id) < index).map((id) => `${id} was paid twice`);
    },
  },
  variants: {
    hasty: { summary: "trusts that a job runs once" },
    careful: { summary: "sends the job's id as an idempotency key", env: { IDEMPOTENT: true } },
  },
});
