import { casesOf } from "../../sim/experiments/orders/cases.ts";
import { createRow, type Row } from "../../sim/experiments/orders/row.ts";
import { OPERATIONS_MAX } from "../../sim/experiments/orders/scope.ts";
import { createTransitions } from "../../sim/experiments/orders/transitions.ts";
import type { Registry } from "../../sim/engine/registry/registry.ts";

/** Searches one row of `cache-sim orders` to its end, or until an invariant breaks. */
export async function searchRow(registry: Registry, policy: string, name: string, until = ""): Promise<Row> {
  const found = casesOf(registry, policy, name.split(",").length).find((each) => each.name === name);
  if (found === undefined) throw new Error(`no row is called "${name}"`);
  const transitions = createTransitions(found.plan.cluster.machines);
  const row = createRow(found, { registry, transitions, atOnce: OPERATIONS_MAX, isExact: false });
  await row.goOn(() => row.broken.has(until));
  return row;
}
