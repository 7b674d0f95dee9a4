import { buildCommand } from "@stricli/core";
import type { OrdersFlags } from "../commands/orders-command.ts";
import type { CliContext } from "../context.ts";
import { EXIT_CODES, type HelpText } from "../help-text.ts";
import { parseTimeBudget } from "../parse/parse-budget.ts";
import { OPERATIONS_MAX } from "../../experiments/orders/scope.ts";
import { parseShard } from "../parse/parse-shard.ts";
import { policy, systemFile, variant } from "./parameters.ts";

export const ordersHelp: HelpText = {
  intro: `Bounded model checking: runs a few operations on one key and 3 machines, in
every order in which their messages can arrive, both without a crash and with
one between any two steps. Orders that reach the same state are explored once.

The output has a row for each combination of operations, and says whether its
search was exhaustive. Timers fire only after all messages have arrived. An
order that breaks a promise is saved as a plan.`,
  outro: `EXAMPLES
  cache-sim orders --policy async-primary
  cache-sim orders --operations 3 --time-budget 30m
  cache-sim orders --row "get, get, set, set" --at-once 2
  cache-sim orders --system ./examples/counter.ts --variant hasty

${EXIT_CODES}`,
};

export const orders = buildCommand<OrdersFlags, [], CliContext>({
  docs: {
    brief: "Model-check a few operations in every message order",
    fullDescription: ordersHelp.intro,
    customUsage: ["[FLAGS]"],
  },
  parameters: {
    flags: {
      system: systemFile,
      variant,
      policy: { ...policy, brief: "Policy to run (abd)", optional: true },
      operations: {
        kind: "parsed",
        parse: parseOperationCount,
        brief: "Maximum operations, 1 to 4",
        placeholder: "N",
        default: "2",
      },
      atOnce: {
        kind: "parsed",
        parse: parseOperationCount,
        brief: "Maximum concurrent operations (all)",
        placeholder: "N",
        optional: true,
      },
      row: {
        kind: "parsed",
        parse: String,
        brief: 'Only this row, such as "get, set; n1 crashes"',
        placeholder: "NAME",
        optional: true,
        variadic: true,
      },
      shard: {
        kind: "parsed",
        parse(input) {
          return parseShard(input, this.process.env);
        },
        brief: "One part of the rows: 3/8, or auto",
        placeholder: "I/N",
        optional: true,
      },
      exact: {
        kind: "boolean",
        brief: "Merge only indistinguishable orders",
        default: false,
        withNegated: false,
      },
      timeBudget: {
        kind: "parsed",
        parse: parseTimeBudget,
        brief: "Time limit, such as 60s",
        placeholder: "TIME",
        default: "60s",
      },
      reports: {
        kind: "parsed",
        parse: String,
        brief: "Folder for plans",
        placeholder: "DIR",
        default: "reports",
      },
    },
  },
  loader: () => import("../commands/orders-command.ts"),
});

function parseOperationCount(input: string): number {
  const count = /^\d$/.test(input.trim()) ? Number(input) : 0;
  if (count < 1 || count > OPERATIONS_MAX) {
    const reason =
      Number(input) > OPERATIONS_MAX
        ? `: a row has ${OPERATIONS_MAX} at most, because more have too many orders`
        : "";
    throw new Error(`expected 1 to ${OPERATIONS_MAX} operations${reason}`);
  }
  return count;
}
