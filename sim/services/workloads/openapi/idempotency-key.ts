/**
 * The header that lets a service deduplicate requests (draft-ietf-httpapi-idempotency-key-header). Few
 * OpenAPI files declare it.
 */
import { createHash } from "node:crypto";

export const IDEMPOTENCY_KEY = "idempotency-key";

/** Derives a deterministic key from the text, formatted as a UUID because most services require that. */
export function idempotencyKeyOf(text: string): string {
  const hex = createHash("sha256").update(text).digest("hex");
  return hex.replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, "$1-$2-4$3-8$4-$5");
}

export const demandsKey = (status: number, body: unknown): boolean =>
  [400, 422, 428].includes(status) && /idempoten/i.test(JSON.stringify(body));
