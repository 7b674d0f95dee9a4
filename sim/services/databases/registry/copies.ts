/** How `record` copies each database, and how the text in such a copy is found. */
import type { DatabaseKind } from "../../backends/needs.ts";
import type { LiveConnection } from "../live/connection.ts";
import type { Peer } from "../live/peer.ts";
import type { OpenRows } from "../live/read-rows.ts";
import type { Source } from "../live/source.ts";
import { readMongodbTexts } from "../mongodb/copy-texts.ts";
import { readMysqlTexts } from "../mysql/copy-texts.ts";
import { readPostgresTexts } from "../postgres/copy-texts.ts";
import type { TextSink } from "../privacy/copy-texts.ts";
import { readRedisTexts } from "../redis/copy-texts.ts";

interface CopyFormat {
  readonly extension: string;
  readonly readTexts: (body: Buffer, sink: TextSink) => void;
  readonly load: () => Promise<{
    /** @param recorded the service's own login, which may differ from that of the connection */
    readonly openSource: (connection: LiveConnection, recorded: Peer) => Promise<Source>;
    readonly openRows: OpenRows;
  }>;
}

export const COPIES: Record<DatabaseKind, CopyFormat> = {
  postgres: { extension: ".sql", readTexts: readPostgresTexts, load: () => import("../postgres/copy.ts") },
  mysql: { extension: ".sql", readTexts: readMysqlTexts, load: () => import("../mysql/copy.ts") },
  mongodb: { extension: ".mongodb", readTexts: readMongodbTexts, load: () => import("../mongodb/copy.ts") },
  redis: { extension: ".redis", readTexts: readRedisTexts, load: () => import("../redis/copy.ts") },
};
