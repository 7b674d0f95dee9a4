import { readFileSync } from "node:fs";
import { defineSystem, postgres } from "cache-sim/node";
import { PrismaPg } from "prisma-adapter-pg-6";
import runtime from "prisma-client-6/runtime/library.js";
import { connect } from "./client.mjs";

function connect6() {
  const schema = readFileSync(new URL("schema.prisma", import.meta.url), "utf8");
  const Client = runtime.getPrismaClient({
    generator: { config: { engineType: "library" } },
    relativeEnvPaths: {},
    relativePath: ".",
    dirname: ".",
    clientVersion: "6.19.3",
    datasourceNames: ["db"],
    activeProvider: "postgresql",
    inlineSchema: schema.replace('"postgresql"', '$&\nurl = "postgres://db"'),
    runtimeDataModel: { models: { Account: { fields: [] }, Entry: { fields: [], dbName: "ledger" } } },
  });
  return new Client({ adapter: new PrismaPg({ connectionString: "postgres://app@db/app" }) });
}

const reset = async (tx) => tx.account.updateMany({ data: { balance: 1 } }); // UPDATE

async function run({ input: version }) {
  const prisma = version === 6 ? connect6() : connect();
  await prisma.$connect();
  await prisma.$transaction(async (tx) => {
    await tx.account.create({ data: { id: 7, balance: 0 } }); // INSERT
    await reset(tx);
    await Promise.all([
      tx.entry.count(), // SELECT
      tx.account.deleteMany({ where: { id: 0 } }), // DELETE
    ]);
  });
  await prisma.$transaction([
    prisma.account.update({ where: { id: 7 }, data: { balance: 2 } }), // UPDATE
    prisma.account.createMany({ data: [] }),
    prisma.account.update({ where: { id: 7 }, data: { balance: 3 } }), // UPDATE
    prisma.$executeRaw`DELETE FROM ledger`, // DELETE
    prisma.entry.create({ data: { id: 1 } }), // INSERT
  ]);
}

const schema = 'create table "Account" (id int primary key, balance int); create table ledger (id int)';

export const system = defineSystem({
  machines: { db: postgres({ server: "installed", schema }) },
  operations: { transact: { run } },
});
