// Two transactions read a balance, and then both write it.
import { setTimeout as sleep } from "node:timers/promises";
import { defineSystem, postgres, program } from "cache-sim/node";
import { connect } from "./client.mjs";

const where = { id: 1 };

async function deposit({ account }) {
  const { balance } = await account.findUnique({ where });
  await sleep(100);
  await account.update({ where, data: { balance: balance + 10 } });
  return "committed";
}

export const system = defineSystem({
  machines: {
    db: postgres({
      server: "installed",
      schema: 'create table "Account" (id int primary key, balance int not null)',
      setup: program("./seed.mjs"),
    }),
  },
  operations: {
    race: {
      async run({ input: isolationLevel }) {
        const prisma = connect();
        const attempt = () => prisma.$transaction(deposit, { isolationLevel }).catch(({ code }) => code);
        const results = await Promise.all([attempt(), attempt()]);
        return [
          ...results.sort((a, b) => a.localeCompare(b)),
          (await prisma.account.findUnique({ where })).balance,
        ];
      },
    },
  },
});
