/** The queries that programs send to servers for SQL or MongoDB in a run without faults. */
import { onlyAdds } from "../calls/actions.ts";
import type { LiveCall } from "../calls/live-call.ts";

export interface SeenQuery {
  /** With its values. */
  readonly text: string;
  readonly tables: readonly string[];
  readonly isInsert: boolean;
  /** The table in which a foreign key has found no row. */
  readonly missingIn?: string | undefined;
}

/** The function that it returns lists each query since. */
export type WatchQueries = () => () => SeenQuery[];

export const isDatabase = (protocol: string): boolean => /^(?:postgres|mysql|mongo)/.test(protocol);

export const createQueryLog =
  (calls: () => readonly LiveCall[]): WatchQueries =>
  () => {
    const count = calls().length;
    return () => calls().slice(count).flatMap(queryOf);
  };

/** The errors 23503 of PostgreSQL, and 1452 of MySQL. */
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
          isInsert: onlyAdds(request) || action?.write === "upsert",
          missingIn,
        },
      ];
}
