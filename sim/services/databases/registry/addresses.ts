/** The default port and the URL schemes of each database. */
import type { DatabaseKind } from "../../backends/needs.ts";

export const ADDRESSES: Record<DatabaseKind, { readonly port: number; readonly schemes: readonly string[] }> =
  {
    postgres: { port: 5432, schemes: ["postgres", "postgresql"] },
    mysql: { port: 3306, schemes: ["mysql", "mariadb"] },
    mongodb: { port: 27_017, schemes: ["mongodb"] },
    redis: { port: 6379, schemes: ["redis", "rediss"] },
  };

export const DATABASE_KINDS = Object.keys(ADDRESSES) as readonly DatabaseKind[];
