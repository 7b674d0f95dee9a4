/**
 * Divides the clients among the places of `workload.from`. All clients send at the same rate, so their
 * numbers decide the shares.
 */
import { z } from "zod";
import { CLIENTS_MAX } from "../../contract/plan.ts";
import { groupBy, sumOf } from "../../kernel/collections.ts";
import { share } from "../../world/quantities/quantity.ts";
import { textUpTo, nonEmptyList } from "./bounded-values.ts";

export interface ClientPlace {
  /** The name of a region, a zone or a machine. */
  readonly place: string;
  readonly share: number;
}

/**
 * The largest accepted difference between a requested share and the one that whole clients give. It lets 33%
 * mean a third.
 */
const SHARE_ERROR_MAX = 0.005;

const placeName = textUpTo(64);

const shares = z.record(placeName, share).superRefine((given, context) => {
  const sum = sumOf(Object.values(given), Number);
  if (Math.abs(sum - 1) <= SHARE_ERROR_MAX * Object.keys(given).length) return;
  const message = `expected shares that add up to 100%, but these add up to ${Number((sum * 100).toFixed(2))}%`;
  context.addIssue({ code: "custom", message });
});

/** Parses `workload.from` into a list of places. Shares become repeated entries, one for each 0.1%. */
export const clientPlaces = z
  .union([placeName, nonEmptyList(placeName, 1000), shares], {
    error: "expected a place, a list of places, or their shares such as { eu: 70%, us: 30% }",
  })
  .transform((given): string[] => {
    if (typeof given === "string" || Array.isArray(given)) return [given].flat();
    return Object.entries(given).flatMap(([place, part]) =>
      Array<string>(Math.ceil(part * 1000 - 1e-6)).fill(place),
    );
  });

/** The distinct places of `workload.from`, each with its share of the entries. */
export function sharesOf(from: readonly string[] = []): ClientPlace[] {
  return Array.from(groupBy(from, String), ([place, { length }]) => ({ place, share: length / from.length }));
}

/** The number of clients in each place, by the largest remainder method. */
export function clientCounts(places: readonly ClientPlace[], clients: number): number[] {
  const exact = places.map((each) => clients * each.share);
  const left = clients - sumOf(exact, Math.floor);
  const remainders = exact
    .map((count, index) => ({ index, rest: count % 1 }))
    .sort((a, b) => b.rest - a.rest);
  const roundedUp = new Set(remainders.slice(0, left).map(({ index }) => index));
  return exact.map((count, index) => Math.floor(count) + Number(roundedUp.has(index)));
}

/**
 * The smallest number of clients, from `least` on, that gives each place its share and at least one client.
 */
export function fittingClientCount(places: readonly ClientPlace[], least: number): number {
  for (let clients = least; clients < CLIENTS_MAX; clients++) {
    const counts = clientCounts(places, clients);
    const errors = places.map((each, index) => (counts[index] ?? 0) / clients - each.share);
    if (!counts.includes(0) && errors.every((error) => Math.abs(error) <= SHARE_ERROR_MAX)) return clients;
  }
  return CLIENTS_MAX;
}

/**
 * Says why the clients cannot be divided among the places, or returns null. Equal shares may differ by one
 * client.
 */
export function divisionProblem(places: readonly ClientPlace[], clients: number): string | null {
  if (clients === 0) return null;
  const fitting = fittingClientCount(places, clients);
  const empty = places[clientCounts(places, clients).indexOf(0)]?.place;
  const advice = fitting > clients ? `set workload.clients to ${fitting}` : "raise its share";
  if (empty !== undefined) return `"${empty}" would get no client: ${advice}`;
  const areEqual = places.every((each) => each.share === places[0]?.share);
  return areEqual || fitting === clients ? null : `${clients} clients cannot have these shares: ${advice}`;
}
