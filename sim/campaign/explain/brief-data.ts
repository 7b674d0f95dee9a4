import { counted } from "../../engine/check/wording.ts";

const LENGTH_MAX = 170;

/**
 * Formats JSON data for a single line, such as `{view=2 log=[3 items]}`. The deepest levels are abbreviated
 * first.
 */
export function briefData(data: unknown): string {
  let text = "";
  for (const depth of [4, 3, 2, 1]) {
    text = textOf(data, depth);
    if (text.length <= LENGTH_MAX) return text;
  }
  return `${text.slice(0, LENGTH_MAX)}…`;
}

function textOf(data: unknown, depth: number): string {
  if (typeof data === "string" && /^[^\s,=]+$/.test(data)) return data;
  if (typeof data !== "object" || data === null) return JSON.stringify(data) ?? "unset";
  if (Array.isArray(data)) {
    const items = depth === 0 ? [] : data.map((item) => textOf(item, depth - 1));
    const showsNothing = data.length > 0 && items.every((item) => item === "{…}");
    return `[${showsNothing ? counted(data.length, "item") : items.join(", ")}]`;
  }
  if (depth === 0) return "{…}";
  const fields = Object.entries(data).map(([name, value]) => `${name}=${textOf(value, depth - 1)}`);
  return `{${fields.join(" ")}}`;
}
