/** Distinguishes possible ledger tables from statistics and logs by how a request writes to them. */
import { onlyAdds } from "../../calls/actions.ts";
import { type Observation, sentCallOf } from "../observation.ts";
import { touches } from "../orders.ts";

/**
 * Returns the tables that a request only appends to before responding, on a server where it also updates a
 * row. Upserts do not count, because their row is a running total.
 * @param seen a fault-free run of the request
 */
export function appendedTablesIn({ calls, answers, effects }: Observation): string[] {
  const operation = answers[0]?.operation;
  const respondedAt = sentCallOf(calls, operation)?.answeredAt?.order ?? Infinity;
  const own = calls.filter(({ activity }) => activity === operation);
  const appended = effects.filter(({ machine, table }) => {
    const writes = own.filter((call) => touches(call, "writes", table));
    // Also check the first call to the table if it is a read, because an ORM's upsert looks the row up before
    // inserting it.
    const first = own.find((call) => writes.includes(call) || touches(call, "reads", table));
    return (
      first !== undefined &&
      [first, ...writes].every(
        (call) => onlyAdds(call.request) && (call.end?.at.order ?? Infinity) < respondedAt,
      ) &&
      effects.some((other) => other.count < 0 && other.machine === machine && other.table !== table)
    );
  });
  return [...new Set(appended.map(({ table }) => table))];
}
