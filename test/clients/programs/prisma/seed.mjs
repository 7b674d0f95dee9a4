import { connect } from "./client.mjs";

const prisma = connect();
await prisma.account.create({ data: { id: 1, balance: 100 } });
await prisma.$disconnect();
