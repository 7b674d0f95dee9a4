/** Flattens and compares read responses field by field. */
import { pushTo } from "../../../engine/kernel/collections.ts";
import type { TrialResponse } from "../observation.ts";
import { type Fields, isTime, leavesOf } from "../outcome.ts";

type Shown = Pick<TrialResponse, "status" | "isAccepted" | "body">;

export const STATUS = "the status";

export const statusOf = ({ status, isAccepted }: Shown): string =>
  isAccepted || status >= 400 ? String(status) : "an error";

/**
 * Splits an HTML page into one field per text between tags, so that a changing token does not hide the rest.
 */
export function viewOf(shown: Shown): Fields {
  const { isAccepted, body } = shown;
  const fields = new Map([[STATUS, [statusOf(shown)]]]);
  if (isAccepted && typeof body === "string") {
    for (const text of body.split(/[\n<>]/).map((each) => each.trim())) {
      const [, name = text, number = "present"] = /^(.*) ([\d.]+)$/.exec(text) ?? [];
      if (text !== "") pushTo(fields, JSON.stringify(name), number);
    }
  } else if (isAccepted) {
    for (const [path, value] of leavesOf(body))
      pushTo(fields, path.replace(/^\./, "") || "the body", isTime(value) ? "a time" : JSON.stringify(value));
  }
  return new Map([...fields].map(([name, values]) => [name, values.sort().join(", ")]));
}

export function differingFields(first: Shown, second: Shown): string[] {
  const [a, b] = [viewOf(first), viewOf(second)];
  return [...new Set([...a.keys(), ...b.keys()])].filter((name) => a.get(name) !== b.get(name));
}

/**
 * Returns the stale fields: those unchanged by a write on this instance, but different on the other instance.
 * Host names and uptimes cause no false positives: no write changes a host name, and an uptime never stays
 * the same.
 */
export function staleFields(
  fields: readonly string[],
  { before, now, other }: Readonly<Record<"before" | "now" | "other", Shown>>,
): string[] {
  const [moved, differing] = [new Set(differingFields(before, now)), new Set(differingFields(now, other))];
  return fields.filter((name) => !moved.has(name) && differing.has(name));
}

export function areNumbers(fields: readonly string[], shown: Shown): boolean {
  const view = viewOf(shown);
  return fields.every((name) => name !== STATUS && Number.isFinite(Number(view.get(name))));
}
