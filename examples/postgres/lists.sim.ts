/**
 * The service at each isolation level of PostgreSQL. Each is judged by all of them, which shows what it
 * permits:
 *
 *     npx cache-sim run calm --system ./examples/postgres/lists.sim.ts --seeds 1..5
 *
 * Needs Linux, `apt-get install postgresql gcc libc6-dev`, and `npm install express pg`.
 */
import { defineSystem, postgres, program } from "cache-sim/node";
import { drawTransactions, type TransactionPart } from "cache-sim/system";

const SCHEMA = `create table lists (key text primary key, list text[] not null);
insert into lists values ('x', '{}'), ('y', '{}'), ('z', '{}');`;

export const system = defineSystem({
  machines: {
    lists: program("./lists.mjs", { env: { PORT: 80, DATABASE_URL: "postgres://db" } }),
    db: postgres({ server: "installed", schema: SCHEMA }),
  },
  operations: {
    txn: {
      input: drawTransactions({ keys: ["x", "y", "z"] }),
      async run({ machine, input }): Promise<readonly TransactionPart[]> {
        const response = await fetch(`http://${machine}/transactions`, {
          method: "POST",
          headers: { "content-type": "application/json" },
          body: JSON.stringify(input),
        });
        // Nothing happened, as if it had never been asked.
        if (response.status === 409) return [];
        if (!response.ok) throw new Error(`status ${response.status}`);
        return (await response.json()) as readonly TransactionPart[];
      },
    },
  },
  variants: {
    "read-committed": {
      summary: "READ COMMITTED",
      isolation: "read-committed",
      env: { ISOLATION: "read committed" },
    },
    "repeatable-read": {
      summary: "REPEATABLE READ, which is snapshot isolation",
      isolation: "snapshot-isolation",
      env: { ISOLATION: "repeatable read" },
    },
    serializable: {
      summary: "SERIALIZABLE",
      isolation: "serializable",
      env: { ISOLATION: "serializable" },
    },
  },
});
