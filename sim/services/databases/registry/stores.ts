/**
 * For each database type, a function that opens a `Store`, which reads and undoes the database's changes
 * during a run.
 */
import type { DatabaseKind } from "../../backends/needs.ts";
import type { ServerAccess } from "../../backends/store-access.ts";
import type { Store } from "../../stores/store.ts";
import { openMongodb } from "../mongodb/store.ts";
import { openMysql } from "../mysql/store.ts";
import { openPostgres } from "../postgres/store.ts";
import { openRedis } from "../redis/store.ts";

export const STORES: Record<DatabaseKind, (access: ServerAccess) => Store> = {
  postgres: openPostgres,
  mysql: openMysql,
  mongodb: openMongodb,
  redis: openRedis,
};
