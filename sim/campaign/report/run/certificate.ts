import { isTransaction, transactionOf } from "../../../engine/check/formats/transaction-parts.ts";
import { shownData } from "../../../engine/check/transactions/shown.ts";
import type { Data, Operation } from "../../../engine/contract/history.ts";
import type { KeyCommand } from "../../../engine/contract/key-command.ts";
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import type { Violation } from "../../../engine/contract/invariant.ts";
import { titledLines } from "../text/columns.ts";
import type { Page } from "../text/page.ts";
import { exactSpan, intervals } from "../text/units.ts";
import { visible, visibleAtMost } from "../text/visible.ts";
import { bulleted, INDENT, indented, paragraph, wrap } from "../text/wrap.ts";
import { argumentsText, isPlainCommand, outcomeTexts } from "./command-text.ts";

const KEY_LENGTH_MAX = 40;
const VALUE_LENGTH_MAX = 60;
const TRANSACTION_LENGTH_MAX = 90;
const OPERATIONS_SHOWN_MAX = 50;

export const stepLines = ({ steps = [] }: Violation): string[] =>
  indented(steps.map(visible), INDENT.repeat(2));

/**
 * A violation with what proves it: the operations that cannot all be right, in time order, and the notes.
 *
 * @param whyExpected null when it was not
 */
export function renderViolation(violation: Violation, whyExpected: string | null, page: Page): string[] {
  const { style } = page;
  const key = violation.key === null ? "" : `, key ${visibleAtMost(violation.key, KEY_LENGTH_MAX)}`;
  const title = `${visible(violation.invariant)}${key}`;

  return [
    whyExpected === null
      ? style.bad(`${title}  UNEXPECTED`)
      : `${style.notable(title)}  ${style.faint(`expected: ${whyExpected}`)}`,
    ...paragraph(violation.summary, page),
    ...(violation.steps === undefined
      ? indented(operationLines(violation.operations, page), INDENT)
      : stepLines(violation)),
    ...violation.notes.flatMap((note) => bulleted(note, page)),
  ];
}

/** The violations that are failures, and then the expected ones. */
export function failuresFirst(
  violations: readonly Violation[],
  whyExpected: (violation: Violation) => string | null,
): Violation[] {
  return [
    ...violations.filter((violation) => whyExpected(violation) === null),
    ...violations.filter((violation) => whyExpected(violation) !== null),
  ];
}

/** In a window with fewer columns, sentences take the place of a table that does not fit. */
const NARROW = 80;

/** Operations in time order: who, where, when, what, and how it ended. */
export function operationLines(operations: readonly Operation[], page: Page): string[] {
  if (operations.length === 0) return [];
  const inOrder = [...operations].sort((a, b) => a.callUs - b.callUs || a.returnUs - b.returnUs);
  const shown = inOrder.slice(0, OPERATIONS_SHOWN_MAX);
  const times = intervals(shown.map(({ callUs, returnUs }) => ({ fromUs: callUs, toUs: returnUs })));
  const rows = shown.map((operation, index) => [
    visible(operation.id),
    visible(operation.machine),
    times[index] ?? "",
    requestText(operation),
    resultText(operation),
  ]);
  const table = titledLines(["operation", "machine", "ms", "what", "result"], rows, page);
  const isTooWide =
    page.width < NARROW && table.slice(1).some(({ length }) => length > page.width - INDENT.length);
  const lines = isTooWide
    ? rows.flatMap(([id, machine, time = "", what, result]) =>
        wrap(
          `${id} on ${machine}, ${time.trim().replaceAll(/ +/g, " ")} ms: ${what}: ${result}`,
          page.width - INDENT.length,
        ),
      )
    : table;
  const hidden = inOrder.length - shown.length;
  return hidden === 0 ? lines : [...lines, page.style.faint(`… and ${hidden} more`)];
}

/** "set k1 = c1:7, ttl 500 ms" */
export function requestText(request: {
  readonly kind: string;
  readonly key?: string;
  readonly value?: string | null | undefined;
  readonly ttlMs?: number | null | undefined;
  readonly f?: string | undefined;
  readonly input?: Data | undefined;
  readonly commands?: readonly KeyCommand[];
}): string {
  const { kind, key = "", value, ttlMs, f, input, commands: [command] = [] } = request;
  if (command !== undefined && (f !== kind || !isPlainCommand(command)))
    return `${visible(f ?? kind)} ${visibleAtMost(key, KEY_LENGTH_MAX)}${visibleAtMost(argumentsText(command), TRANSACTION_LENGTH_MAX)}`;
  if (kind === "call") {
    const transaction = transactionText(input);
    if (transaction !== null) return visibleAtMost(`${f ?? kind}: ${transaction}`, TRANSACTION_LENGTH_MAX);
    return `${visible(f ?? kind)} ${visibleAtMost(key, KEY_LENGTH_MAX)}`.trimEnd() + dataText(" ", input);
  }
  const ttl = typeof ttlMs === "number" ? `, ttl ${exactSpan(ttlMs)}` : "";
  const isWritten = kind !== "get" && typeof value === "string";
  const written = isWritten ? ` = ${valueText(value)}` : "";
  return `${visible(kind)} ${visibleAtMost(key, KEY_LENGTH_MAX)}${written}${ttl}`;
}

/** The same of an operation that is only planned. */
export function plannedText({
  f,
  key,
  input,
}: Omit<PlanOperation, "id" | "client" | "atMs" | "afterMs">): string {
  const { value, ttlMs } = (input ?? {}) as Readonly<Record<string, Data>>;
  const isWrite = typeof value === "string" || typeof ttlMs === "number";
  return requestText(
    isWrite
      ? { kind: f, key, value: value as string, ttlMs: ttlMs as number }
      : { kind: "call", f, key, input },
  );
}

/** "ok, read c1:7", "ok, a miss", "ok, touched", "fail (unavailable)" */
export function resultText({
  kind,
  result,
  value,
  error,
  effect,
  found = null,
  output,
  commands = [],
}: Pick<
  Operation,
  "commands" | "kind" | "result" | "value" | "error" | "effect" | "found" | "output"
>): string {
  const why = error === null ? "" : ` (${visibleAtMost(error, VALUE_LENGTH_MAX)})`;
  const isRead = kind === "get" || effect === "found";
  if (result !== "ok") return `${result}${why}`;
  if (commands.some((command) => kind === "call" || !isPlainCommand(command)))
    return visibleAtMost(["ok", ...commands.flatMap(outcomeTexts)].join(", "), TRANSACTION_LENGTH_MAX);
  if (kind === "call") {
    const read = readText(output);
    if (read !== null) return visibleAtMost(read === "" ? "ok" : `ok, ${read}`, TRANSACTION_LENGTH_MAX);
    return `ok${dataText(", ", output)}${why}`;
  }
  if (!isRead) return `ok${effect === undefined ? "" : `, ${effect}`}${why}`;
  const read = kind === "get" ? value : found;
  return read === null ? `ok, a miss${why}` : `ok, read ${valueText(read)}${why}`;
}

/** Nothing for null, which says nothing. */
function dataText(before: string, data: Data | undefined): string {
  if (data === undefined || data === null) return "";
  return before + visibleAtMost(JSON.stringify(data), VALUE_LENGTH_MAX);
}

export function valueText(value: string): string {
  return value === "" ? '""' : visibleAtMost(value, VALUE_LENGTH_MAX);
}

/** What a built-in check of programs warns of. */
export function renderWarning(warning: Violation, page: Page): string[] {
  const [, ...lines] = renderViolation({ ...warning, operations: [] }, null, page);
  return [page.style.notable(`Warning: ${warning.invariant}`), ...lines];
}

/** How many elements to show of a list. The last ones say the most. */
const ELEMENTS_SHOWN_MAX = 3;

/** For example "read x, append c1:7 to y". Null if the input is no transaction. */
function transactionText(input: Data | undefined): string | null {
  if (input === undefined || !isTransaction(input)) return null;
  const parts = transactionOf(input)?.parts ?? [];
  return parts
    .map(({ f, key, value = null }) =>
      f === "read" ? `read ${shownData(key)}` : `${f} ${shownData(value)} to ${shownData(key)}`,
    )
    .join(", ");
}

/** The values that a transaction read: "x = [c1:7 c2:4], y = nil". Null if the output is no transaction. */
function readText(output: Data | undefined): string | null {
  if (output === undefined || !isTransaction(output)) return null;
  const parts = transactionOf(output)?.parts ?? [];
  return parts
    .filter(({ f }) => f === "read")
    .map(({ key, value = null }) => `${shownData(key)} = ${shownData(value, ELEMENTS_SHOWN_MAX)}`)
    .join(", ");
}
