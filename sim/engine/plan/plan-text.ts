import type { Plan } from "../contract/plan.ts";

/**
 * Formats a plan as JSON for people who edit it. Each operation, fault and client has its own line, so that
 * removing one means removing a line.
 */
export function planText(plan: Plan): string {
  const fields = Object.entries(plan).flatMap(([name, value]) =>
    value === undefined ? [] : `  ${JSON.stringify(name)}: ${fieldText(value)}`,
  );
  return `{\n${fields.join(",\n")}\n}\n`;
}

function fieldText(value: unknown): string {
  if (Array.isArray(value) && value.some((item) => typeof item === "object")) {
    return `[\n${value.map((item) => `    ${inlineText(item)}`).join(",\n")}\n  ]`;
  }
  return inlineText(value);
}

/** Formats JSON on one line, with spaces like a person would type them. */
function inlineText(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(inlineText).join(", ")}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  if (fields.length === 0) return "{}";
  return `{ ${fields.map(([name, field]) => `${JSON.stringify(name)}: ${inlineText(field)}`).join(", ")} }`;
}
