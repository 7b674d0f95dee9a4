/** Formats calls and values as the lines of a finding. */
import { counted } from "../../engine/check/wording.ts";
import type { Call, CallMessage } from "../../engine/contract/call.ts";
import { shortened } from "../../engine/text/shortened.ts";
import { basename } from "../nodejs/host/paths.ts";

export const STEPS_MAX = 12;
export const VALUE_LENGTH_MAX = 80;
const LENGTH_MAX = { request: 76, answer: 40 };

export const placeOf = ({ source }: Call): string =>
  source === null ? "" : `${basename(source.file)}:${source.line}`;

/**
 * Returns the full text of a SELECT whose summary was truncated, as happens with an ORM's long column lists.
 */
export const uncutSummaryOf = ({ summary, body }: CallMessage): string =>
  body !== undefined && /^select .*…$/i.test(summary) ? body.replaceAll(/\s+/g, " ").trim() : summary;

const statementOf = ({ request }: Call): string =>
  shortened(
    uncutSummaryOf(request)
      .replace(/^select (?:distinct )?.{40,}? from /i, "select … from ")
      .replace(/ returning .*/i, ""),
    LENGTH_MAX.request,
  );

export function inOrder(calls: readonly Call[]): Call[] {
  const orderOf = ({ answeredAt, sentAt }: Call): number => (answeredAt ?? sentAt).order;
  return calls.toSorted((a, b) => orderOf(a) - orderOf(b));
}

/** @param markOf returns the label at the start of a call's line, such as who made the call */
export function stepLines(calls: readonly Call[], markOf: (call: Call) => string): string[] {
  const [markWidth, placeWidth] = [markOf, placeOf].map((textOf) =>
    Math.max(0, ...calls.map((call) => textOf(call).length)),
  ) as [number, number];
  return calls.map((call) => {
    const answer = call.answer?.summary ?? (call.fate === "delivered" ? "sent" : "no answer");
    return `${markOf(call).padEnd(markWidth)}  ${placeOf(call).padEnd(placeWidth)}  ${statementOf(call)} → ${shortened(answer, LENGTH_MAX.answer)}`;
  });
}

export const withoutMiddle = (lines: readonly string[]): string[] =>
  lines.length <= STEPS_MAX
    ? [...lines]
    : [...lines.slice(0, STEPS_MAX / 2), "…", ...lines.slice(-STEPS_MAX / 2)];

/** Shortens long lists to the items that differ. */
export function withoutSharedItems<T extends { readonly got: string; readonly expected: readonly string[] }>(
  difference: T,
): T {
  const { got, expected } = difference;
  if ([got, ...expected].every(({ length }) => length <= VALUE_LENGTH_MAX)) return difference;
  const lists = [got, ...expected].map((text) => text.split(", "));
  const isShared = (item: string): boolean =>
    new Set(lists.map((list) => list.filter((each) => each === item).length)).size === 1;
  const [own = got, ...others] = lists.map((list) => {
    const rest = list.filter((item) => !isShared(item));
    return rest.length === list.length
      ? list.join(", ")
      : `${counted(list.length, "value")}${rest.length > 0 ? ` with ${rest.join(", ")}` : ""}`;
  });
  return { ...difference, got: own, expected: others };
}
