import { z } from "zod";
import type { LinkCondition } from "../network/link-conditions.ts";
import { ANYWHERE, machinesAt, type Places } from "../network/places.ts";
import type { FieldProblem } from "./fault-kind.ts";

/**
 * The fields that hold machine and zone names in every fault kind, so that unknown names can be rejected in
 * one place.
 */
export const PLACE_FIELDS = ["among", "from", "to"] as const;

const placeName = z.string().min(1).max(64);

export const amongShape = {
  among: z
    .union([placeName, z.array(placeName).min(1).max(1000)])
    .transform((names) => (Array.isArray(names) ? names : [names]))
    .optional()
    .describe("The machines, or zones of machines, that it may hit, or `leader`. Default: every machine."),
};

export interface AmongSpec {
  readonly among?: readonly string[] | undefined;
}

export const linksShape = {
  from: placeName
    .optional()
    .describe('Only on links from this machine, or from the machines of this zone. Default: "*", from all.'),
  to: placeName
    .optional()
    .describe('Only on links to this machine, or to the machines of this zone. Default: "*", to all.'),
};

export const linksFields = { from: placeName.optional(), to: placeName.optional() };

export interface LinksSpec {
  readonly from?: string | undefined;
  readonly to?: string | undefined;
}

/**
 * Copies a network fault's `from` and `to` fields from the scenario for use in a plan, omitting those that
 * are not set.
 */
export function linksOf({ from, to }: LinksSpec): { from?: string; to?: string } {
  return { ...(from !== undefined && { from }), ...(to !== undefined && { to }) };
}

export function matchesLinks(
  places: Places,
  { from = ANYWHERE, to = ANYWHERE }: LinksSpec,
): LinkCondition["matches"] {
  if (from === ANYWHERE && to === ANYWHERE) return () => true;
  return (sender, receiver) => places.covers(from, sender) && places.covers(to, receiver);
}

/** Reports an error if `from` and `to` select the same single machine, and hence no link. */
export function checkLinks({ from = ANYWHERE, to = ANYWHERE }: LinksSpec, places: Places): FieldProblem[] {
  const senders = machinesAt(places, [from]);
  const [only, ...others] = machinesAt(places, [to]);
  if (senders.length !== 1 || others.length > 0 || senders[0] !== only) return [];
  return [{ field: "to", message: `there is no link from ${from} to ${to}: name two machines` }];
}
