/**
 * Keeps rejected writes, since they may still store something (a failed login, a declined payment). Only a
 * replay can tell.
 */
import { isRead } from "../http-request.ts";
import type { RecordedAccount, Attributed } from "./account.ts";
import { valuesOf } from "./inner-values.ts";
import type { RecordedExchange } from "./select-requests.ts";

/**
 * Whether a write got a 4xx. A 429 does not count, since it depends only on how fast the requests were
 * recorded.
 */
function isRejectedWrite({ request, reply }: RecordedExchange): boolean {
  const status = reply?.status ?? 0;
  return !isRead(request) && status >= 400 && status < 500 && status !== 429;
}

export function asRejected(exchange: RecordedExchange, account?: RecordedAccount): Attributed {
  return { ...exchange, account, role: undefined, issued: new Set(), isRejected: true };
}

/**
 * Merges the rejected writes back among the accepted requests in recorded order, and infers who sent each.
 */
export function withRejectedWrites(
  accepted: readonly Attributed[],
  all: readonly RecordedExchange[],
): Attributed[] {
  const byRequest = new Map(accepted.map((each) => [each.request, each]));
  const merged = [...accepted];
  let previous: Attributed | undefined;
  for (const exchange of all) {
    const { request } = exchange;
    previous = byRequest.get(request) ?? previous;
    if (byRequest.has(request) || !isRejectedWrite(exchange)) continue;
    const header = "authorization" in request.headers ? "authorization" : "cookie";
    const credential = request.headers[header];
    const texts = valuesOf(request).map(({ text }) => text);
    const sender =
      accepted.find((each) => credential !== undefined && each.request.headers[header] === credential) ??
      accepted.find(({ account }) => texts.some((text) => account?.fields.has(text))) ??
      previous ??
      accepted[0];
    const at = previous === undefined ? 0 : merged.indexOf(previous) + 1;
    previous = asRejected(exchange, sender?.account);
    merged.splice(at, 0, previous);
  }
  return merged;
}
