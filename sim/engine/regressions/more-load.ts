/**
 * Shrinking leaves just enough load for a failure. A change that only raises a limit, such as the size of a
 * table of recent requests, then makes the plan pass. More of the same operations reach the new limit.
 */
import type { Plan, PlanOperation } from "../contract/plan.ts";
import { isSubjectFile } from "../contract/subject-file.ts";
import { without } from "../kernel/collections.ts";
import type { Draw } from "../kernel/draw.ts";
import { SMALL } from "./unfinished-operations.ts";

/** Makes new clients send copies of one write of a small plan, at the same time and to the same machine. */
export function withMoreLoad(plan: Plan, draw: Draw): Plan {
  const { clients, operations } = plan;
  // Each write needs a value of its own, and the inputs of a user's system have no known form.
  if (isSubjectFile(plan.system) || plan.traffic !== undefined || operations.length > SMALL.operationCount)
    return plan;
  const writes = operations.filter(isPlainWrite);
  if (writes.length === 0) return plan;
  const write = draw.pick("write", writes);
  const sender = clients.find(({ id }) => id === write.client);
  if (sender === undefined) return plan;
  const count = draw.pick("copies", [4, 8, 16, 32]);
  const ids = Array.from({ length: clients.length + count }, (_, index) => `copy${index + 1}`)
    .filter((id) => clients.every((client) => client.id !== id))
    .slice(0, count);
  // Copies on other keys leave the counterexample intact. Those on the same key reach a limit for each key.
  const keepsKey = draw.uniform("keeps key") < 0.3;
  const copies = ids.map((id) => ({
    ...without(write, "afterMs"),
    id: `${id}#1`,
    client: id,
    key: keepsKey ? write.key : `${write.key}-${id}`,
    input: { ...(write.input as object), value: `${id}:1` },
  }));
  return {
    ...plan,
    clients: [...clients, ...ids.map((id) => ({ ...sender, id }))],
    operations: [...operations, ...copies],
  };
}

function isPlainWrite({ f, input, during }: PlanOperation): boolean {
  return f === "set" && during === undefined && typeof Object(input).value === "string";
}
