/**
 * The name of a traced message, or "" if it has none. A policy's own messages share one `type` and differ in
 * `kind`.
 */
export function messageKind(message: unknown): string {
  if (typeof message !== "object" || message === null) return "";
  const { kind, type, tag } = message as Readonly<Record<string, unknown>>;
  if (type === "policy-reply") return "reply";
  return [kind, type, tag].find((name) => typeof name === "string") ?? "";
}
