/** The header by which a service recognizes a repeated request (draft-ietf-httpapi-idempotency-key-header). Few descriptions name it. */
import { createHash } from "node:crypto";

export const IDEMPOTENCY_KEY = "idempotency-key";

/** A UUID, as most services demand. Equal texts give equal keys. */
export function idempotencyKeyOf(text: string): string {
  const hex = createHash("sha256").update(text).digest("hex");
  return hex.replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, "$1-$2-4$3-8$4-$5");
}

export const demandsKey = (status: number, body: unknown): boolean =>
  [400, 422, 428].includes(status) && /idempoten/i.test(JSON.stringify(body));
