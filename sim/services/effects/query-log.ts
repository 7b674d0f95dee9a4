/** Logs the queries that programs send to SQL or MongoDB servers during a fault-free run. */
import { onlyAdds } from "../calls/actions.ts";
import type { LiveCall } from "../calls/live-call.ts";

export interface SeenQuery {
  /** The query text, including its parameter values. */
  readonly text: string;
  readonly tables: readonly string[];
  /** The tables that the query tries to change, even if no row matches or it is rolled back. */
  readonly written: readonly string[];
  readonly isInsert: boolean;
  /** The referenced table, if the query failed because a foreign key found no row there. */
  readonly missingIn?: string | undefined;
}

/** Starts watching, and returns a function that lists the queries sent since then. */
export type WatchQueries = () => () => SeenQuery[];

export const isDatabase = (protocol: string): boolean => /^(?:postgres|mysql|mongo)/.test(protocol);

export const createQueryLog =
  (calls: () => readonly LiveCall[]): WatchQueries =>
  () => {
    const count = calls().length;
    return () => calls().slice(count).flatMap(queryOf);
  };

/** Matches a foreign key violation: PostgreSQL's error 23503 or MySQL's error 1452. */
const NO_PARENT = /is not present in table "(.*)"|add or update a child row.* REFERENCES `(.*?)`/;

function queryOf({ request, answer }: LiveCall): SeenQuery[] {
  const { protocol, summary, body = "", access, action, isHousekeeping } = request;
  if (!isDatabase(protocol) || isHousekeeping === true || access === undefined) return [];
  const tables = [...access.writes, ...access.reads];
  const [, inPostgres, missingIn = inPostgres] =
    (answer?.isError === true && NO_PARENT.exec(answer.body ?? answer.summary)) || [];
  return tables.length === 0
    ? []
    : [
        {
          text: `${summary} ${body}`,
          tables,
          written: access.writes,
          isInsert: onlyAdds(request) || action?.write === "upsert",
          missingIn,
        },
      ];
}
