/** How each database's traffic is recognized, and decoded into calls during a run. */
import { startsRespCommand } from "../../../engine/wire/resp.ts";
import type { DatabaseKind } from "../../backends/needs.ts";
import type { Decoder, FirstWrite, Side } from "../../wire/decoder.ts";
import { decodeMongodb, isMongodb } from "../mongodb/decoder.ts";
import { decodeMysql, isMysqlGreeting } from "../mysql/decoder.ts";
import { decodePostgres, isPostgres } from "../postgres/decoder.ts";
import { decodeResp } from "../redis/decoder.ts";

const DECODERS: Record<DatabaseKind, FirstWrite & { readonly decode: Decoder }> = {
  redis: { side: "client", matches: startsRespCommand, decode: decodeResp },
  postgres: { side: "client", matches: isPostgres, decode: decodePostgres },
  mysql: { side: "server", matches: isMysqlGreeting, decode: decodeMysql },
  mongodb: { side: "client", matches: isMongodb, decode: decodeMongodb },
};

export const databaseDecoderOf = (side: Side, first: Buffer): Decoder | undefined =>
  Object.values(DECODERS).find((each) => each.side === side && each.matches(first))?.decode;
