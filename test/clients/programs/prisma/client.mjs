import { PrismaPg } from "@prisma/adapter-pg";
import { PrismaClient } from "@prisma/client";

export const connect = () =>
  new PrismaClient({ adapter: new PrismaPg({ connectionString: "postgres://app@db/app" }) });
