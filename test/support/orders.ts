import { casesOf } from "../../sim/experiments/orders/cases.ts";
import { createRow, type Row } from "../../sim/experiments/orders/row.ts";
import { OPERATIONS_MAX } from "../../sim/experiments/orders/scope.ts";
import { Transitions } from "../../sim/experiments/orders/transitions.ts";
import type { Registry } from "../../sim/engine/registry/registry.ts";

/**
 * Searches all interleavings for one row of the table that `cache-sim orders` prints, or stops when the
 * invariant `until` is violated.
 */
export async function searchRow(registry: Registry, policy: string, name: string, until = ""): Promise<Row> {
  const found = casesOf(registry, policy, name.split(",").length).find((each) => each.name === name);
  if (found === undefined) throw new Error(`no row is called "${name}"`);
  const transitions = new Transitions(found.plan.cluster.machines);
  const row = createRow(found, { registry, transitions, atOnce: OPERATIONS_MAX, isExact: false });
  await row.goOn(() => row.broken.has(until));
  return row;
}
