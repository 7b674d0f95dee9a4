import { parseTimeBudget } from "../parse/parse-budget.ts";
import { OPERATIONS_MAX } from "../../experiments/orders/scope.ts";
import {
  EXIT_CODES,
  type FlagsOf,
  parsed,
  repeatable,
  type Route,
  text,
  toggle,
  withDefault,
} from "../route.ts";
import { shard } from "./campaign-parameters.ts";
import { systemFile, variant } from "./parameters.ts";

export const orders = {
  brief: "Model-check a few operations in every message order",
  usage: ["[FLAGS]"],
  intro: `Bounded model checking: runs a few operations on one key and 3 machines, in
every order in which their messages can arrive, both without a crash and with
one between any two steps. Orders that reach the same state are explored once.

The output has a row for each combination of operations, and says whether its
search was exhaustive. Timers fire only after all messages have arrived. An
order that violates a guarantee is saved as a plan.`,
  outro: `EXAMPLES
  cache-sim orders --policy async-primary
  cache-sim orders --operations 3 --time-budget 30m
  cache-sim orders --row "get, get, set, set" --at-once 2
  cache-sim orders --system ./examples/counter.ts --variant hasty

${EXIT_CODES}`,
  flags: {
    system: systemFile,
    variant,
    policy: text("NAME", "Policy to run (abd)"),
    config: text("FILE", "The server's --config file or env file"),
    operations: withDefault("2", parsed(parseOperationCount, "N", "Maximum operations, 1 to 4")),
    atOnce: parsed(parseOperationCount, "N", "Maximum concurrent operations (all)"),
    row: repeatable(text("NAME", 'Only this row, such as "get, set; n1 crashes"')),
    shard: shard("One part of the rows: 3/8, or auto"),
    exact: toggle("Merge only indistinguishable orders"),
    timeBudget: withDefault("60s", parsed(parseTimeBudget, "TIME", "Time limit, such as 60s")),
    reports: withDefault("reports", text("DIR", "Folder for plans")),
  },
} satisfies Route;

export type OrdersFlags = FlagsOf<typeof orders>;

function parseOperationCount(input: string): number {
  const count = /^\d$/.test(input.trim()) ? Number(input) : 0;
  if (count < 1 || count > OPERATIONS_MAX) {
    const reason =
      Number(input) > OPERATIONS_MAX
        ? `: at most ${OPERATIONS_MAX} operations can be combined, because more have too many message orders`
        : "";
    throw new Error(`expected 1 to ${OPERATIONS_MAX} operations${reason}`);
  }
  return count;
}
