/** For each database type, a function that describes how to run its locally installed server. */
import type { InstalledServer } from "../../backends/installed/installed-server.ts";
import type { DatabaseKind } from "../../backends/needs.ts";
import { mongodbServer } from "../mongodb/installed.ts";
import { mysqlServer } from "../mysql/installed.ts";
import { postgresServer } from "../postgres/installed.ts";
import { redisServer } from "../redis/installed.ts";

export const SERVERS: Record<DatabaseKind, (file: string, settings: never, host: string) => InstalledServer> =
  {
    postgres: postgresServer,
    mysql: mysqlServer,
    mongodb: mongodbServer,
    redis: redisServer,
  };
