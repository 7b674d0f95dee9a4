import { buildCommand } from "@stricli/core";
import type { OrdersFlags } from "../commands/orders-command.ts";
import type { CliContext } from "../context.ts";
import { EXIT_CODES, type HelpText } from "../help-text.ts";
import { parseTimeBudget } from "../parse/parse-budget.ts";
import { parseOperationCount } from "../parse/parse-operation-count.ts";
import { parseShard } from "../parse/parse-shard.ts";
import { policy, systemFile, variant } from "./parameters.ts";

export const ordersHelp: HelpText = {
  intro: `Runs a few operations on one key in every order in which their messages can
arrive, with 3 machines: without a crash, and with one between any two steps.
If several orders lead to the same state, the search goes on with one of them.

The output says for which operations all orders have run, and how far the
command got with the others. Timers come after all messages. An order that
breaks a promise is written as a plan.`,
  outro: `EXAMPLES
  cache-sim orders --policy async-primary
  cache-sim orders --operations 3 --time-budget 30m
  cache-sim orders --row "get, get, set, set" --at-once 2
  cache-sim orders --system ./examples/counter.ts --variant hasty

${EXIT_CODES}`,
};

export const orders = buildCommand<OrdersFlags, [], CliContext>({
  docs: {
    brief: "Run a few operations in every order of their messages",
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
        brief: "Most operations, 1 to 4",
        placeholder: "N",
        default: "2",
      },
      atOnce: {
        kind: "parsed",
        parse: parseOperationCount,
        brief: "Most operations under way at a time (all)",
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
        brief: "Merge orders only if no machine can tell",
        default: false,
        withNegated: false,
      },
      timeBudget: {
        kind: "parsed",
        parse: parseTimeBudget,
        brief: "Stop after so long, such as 60s",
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
