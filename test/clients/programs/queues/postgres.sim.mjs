// Job queues on PostgreSQL. Each operation returns which jobs ran, and in which period of ten seconds.
import { setTimeout as sleep } from "node:timers/promises";
import { defineSystem, postgres, program } from "cache-sim/node";
import { run } from "graphile-worker";
import PgBoss from "pg-boss";

const connectionString = "postgres://app@db/app";
const ran = [];
const note = (what) => void ran.push(`${what} ${Math.floor((Date.now() % 3_600_000) / 10_000) * 10}`);

export const system = defineSystem({
  machines: {
    db: postgres({
      server: "installed",
      setup: program("graphile-worker", { args: ["--schema-only", "-c", connectionString] }),
    }),
  },
  operations: {
    "pg-boss": {
      async run() {
        const boss = await new PgBoss({ connectionString, maintenanceIntervalSeconds: 2 }).start();
        await boss.createQueue("jobs");
        await boss.send("jobs", { name: "abandoned" }, { expireInSeconds: 10, retryLimit: 1 });
        await boss.fetch("jobs");
        await boss.send("jobs", { name: "delayed" }, { startAfter: 30 });
        await boss.work("jobs", async ([job]) => note(job.data.name));
        return sleep(40_000, ran);
      },
    },
    "graphile-worker": {
      async run() {
        const taskList = { job: ({ name = "repeated" }) => note(name) };
        const runner = await run({ connectionString, taskList, crontab: "* * * * * job" });
        await runner.addJob("job", { name: "notified" });
        await runner.addJob("job", { name: "delayed" }, { runAt: new Date(Date.now() + 30_000) });
        return sleep(65_000, ran);
      },
    },
  },
});
