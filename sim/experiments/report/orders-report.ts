import { isOrdered } from "../orders/ordered-run.ts";
import type { Row } from "../orders/row.ts";
import { isSubjectFile } from "../../engine/contract/subject-file.ts";
import { count, counted } from "../../campaign/report/text/units.ts";
import { visible } from "../../campaign/report/text/visible.ts";

export interface OrdersAsked {
  readonly isExact: boolean;
  readonly atOnce: number | undefined;
  readonly isInterrupted: boolean;
}

const NAME_WIDTH = 44;

export const ORDERS_HEAD = `${"operations".padEnd(NAME_WIDTH)}    orders  run   broken`;

const isWhole = ({ soFar }: Row): boolean => soFar().isComplete && soFar().unmade === 0;

export function lineOf(row: Row): string {
  const { name, soFar, broken } = row;
  const extent = isWhole(row) ? "all" : "part";
  const names = [...broken.keys()].join(", ");
  return `${visible(name).padEnd(NAME_WIDTH)} ${count(soFar().orders).padStart(9)}  ${extent.padEnd(4)}  ${names}`.trimEnd();
}

/** Describes the limits of the search that more time would not remove. */
export function limitsOf(rows: readonly Row[], { isExact }: OrdersAsked): string[] {
  const among = (holds: (row: Row) => boolean, say: (some: string) => string): string[] => {
    const { length } = rows.filter(holds);
    return length === 0 ? [] : [say(counted(length, "row"))];
  };
  const [first] = rows;
  const suggestsExact = !isExact && first !== undefined && !isSubjectFile(first.plan.system);
  const doubt = suggestsExact
    ? "; interleavings may be missing in other rows too, so repeat the search with --exact"
    : "";
  return [
    ...inputsOf(rows),
    ...(suggestsExact && isSubjectFile(first.plan.policy)
      ? [
          "The search cannot see state that the policy keeps in variables of its own; add --exact if it has such state",
        ]
      : []),
    ...among(
      ({ wentOn }) => wentOn(),
      (some) =>
        `In ${some}, operations went on after a timer or a lookup; what they sent then ran in one order only`,
    ),
    ...among(
      ({ soFar }) => soFar().unmade > 0,
      (some) =>
        `In ${some}, a machine was busy, never stopped sending, or acted differently in what seemed the same state${doubt}`,
    ),
    ...among(
      ({ soFar, isOver }) => isOver() && !soFar().isComplete,
      (some) => `The search gave up ${some} with too many states; lower --at-once to reduce them`,
    ),
  ];
}

/**
 * Lists the inputs that were used for a user's system, since the search tries only one per client and kind of
 * operation.
 */
function inputsOf(rows: readonly Row[]): string[] {
  const own = rows.filter(({ plan }) => isSubjectFile(plan.system));
  const operations = own.flatMap(({ plan }) => plan.operations.filter(isOrdered));
  const inputs = operations.flatMap(({ client, f, input }) =>
    input === undefined ? [] : `${client} ${f} ${JSON.stringify(input)}`,
  );
  return inputs.length === 0
    ? []
    : [visible(`The clients used only these inputs: ${[...new Set(inputs)].sort().join("; ")}`)];
}

export function summaryOf(rows: readonly Row[], { atOnce, isInterrupted }: OrdersAsked): string {
  const complete = rows.filter(isWhole).length;
  const orders = rows.reduce((sum, { soFar }) => sum + soFar().orders, 0);
  const limit = atOnce === undefined ? "" : `, with at most ${counted(atOnce, "operation")} at once`;
  const done = `${counted(orders, "order")}${limit}`;
  if (complete === rows.length)
    return `All orders of ${complete === 1 ? "the row" : `all ${complete} rows`} have run: ${done}`;
  const reason = isInterrupted ? "; interrupted" : "; a longer --time-budget gets further";
  const advice = rows.every(({ isOver }) => isOver()) ? "" : reason;
  return `All orders of ${complete} of ${counted(rows.length, "row")} have run, and some orders of the remaining rows: ${done}${advice}`;
}
