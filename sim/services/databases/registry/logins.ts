/**
 * How each database's traffic is recognized, and searched for the login, inside the user's recorded process.
 */
import type { Reading } from "../../../engine/wire/input.ts";
import { startsRespCommand } from "../../../engine/wire/resp.ts";
import type { DatabaseKind } from "../../backends/needs.ts";
import type { FirstWrite, Side } from "../../wire/decoder.ts";
import type { LoginWatch } from "../live/login-watch.ts";
import { startsMongodb, watchMongodb } from "../mongodb/watch-login.ts";
import { startsMysql, watchMysql } from "../mysql/watch-login.ts";
import { startsPostgres, watchPostgres } from "../postgres/watch-login.ts";
import { watchRedis } from "../redis/watch-login.ts";

type WatchLogin = (watch: LoginWatch) => Reading;

const WATCHERS: Record<DatabaseKind, FirstWrite & { readonly watch: WatchLogin }> = {
  redis: { side: "client", matches: startsRespCommand, watch: watchRedis },
  postgres: { side: "client", matches: startsPostgres, watch: watchPostgres },
  mysql: { side: "server", matches: startsMysql, watch: watchMysql },
  mongodb: { side: "client", matches: startsMongodb, watch: watchMongodb },
};

export const loginWatcherOf = (side: Side, first: Buffer): WatchLogin | undefined =>
  Object.values(WATCHERS).find((each) => each.side === side && each.matches(first))?.watch;
