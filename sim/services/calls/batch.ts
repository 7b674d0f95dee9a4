import type { QueryTarget } from "../nodejs/net/wiretap.ts";
import type { Request } from "../wire/decoder.ts";
import type { Origin, QueryBatch } from "./live-call.ts";

interface Query {
  readonly origin: Origin;
  /** Undefined if the query may be any statement. */
  readonly target: QueryTarget | undefined;
  isSent: boolean;
}

/**
 * Lazy queries that start together in one transaction. Their library sends them in order, and settles their
 * promises only at the end, so a statement is matched to its query by its table and its kind of write.
 */
export class Batch implements QueryBatch {
  private readonly queries: Query[] = [];
  private latest: Query | undefined;

  add(origin: Origin, target: QueryTarget | undefined): void {
    this.queries.push({ origin, target, isSent: false });
  }

  originOf({ access, action }: Request): Origin | undefined {
    const { queries, latest } = this;
    const write = action?.write;
    const tables = (write === undefined ? access?.reads : access?.writes) ?? [];
    const hasTable = (query: Query | undefined): boolean =>
      tables.some((name) => name.toLowerCase() === query?.target?.table.toLowerCase());
    const hasWrite = ({ write: own }: QueryTarget): boolean =>
      own === "upsert" ? write !== undefined : own === write?.split("-")[0];
    const next = queries[latest === undefined ? 0 : queries.indexOf(latest) + 1];
    const own = queries.find((query) =>
      query.target === undefined
        ? query === next
        : !query.isSent && hasTable(query) && hasWrite(query.target),
    );
    if (own !== undefined) (this.latest = own).isSent = true;
    // Any other statement prepares the next query's write, or is a nested part of the latest query.
    const isEarly = write === undefined && hasTable(next) && !hasTable(latest);
    return (own ?? (isEarly ? next : (latest ?? next)))?.origin;
  }
}
