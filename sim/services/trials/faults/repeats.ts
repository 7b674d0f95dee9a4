/**
 * Finds the requests that may arrive twice but must take effect once: webhook events, and requests with an
 * idempotency key.
 */
import type { PlanOperation } from "../../../engine/contract/plan.ts";
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import type { Request } from "../../wire/decoder.ts";
import { jsonOrText } from "../../stores/store.ts";
import { CONTROL_VALUE } from "../../nodejs/http/header-reads.ts";
import { fieldsOf, plainName } from "../../workloads/openapi/json.ts";
import { referencesIn } from "../../workloads/request-source.ts";
import { type Observation, sentCallsIn } from "../observation.ts";

/**
 * The webhook headers of Standard Webhooks, Svix, CloudEvents, Stripe, GitHub, GitLab, Shopify, Slack and
 * PayPal.
 */
const DELIVERY_HEADER =
  /^(?:webhook-id|svix-id|ce-id|stripe-signature|x-github-delivery|x-hub-signature(?:-256)?|x-gitlab-event|x-shopify-webhook-id|x-slack-signature|paypal-transmission-id)$/;
/** Recognizes a webhook by its path, if it has no known header or event id. */
const WEBHOOK_PATH = /(?:^|[\W_])(?:web-?hooks?|hooks?|callbacks?|ipn)(?:$|[\W_])/i;
const SUBSCRIPTION_PATH = /(?:test|ping|retry|redeliver\w*|replay|subscri\w+|endpoints?|rotate\w*|secret)$/i;
/** Matches the idempotency key's name in the header's draft standard, and in the Stripe and Square APIs. */
const KEY_NAME = /idempoten/i;

export const sentIn = (seen: Observation): Request | undefined => sentCallsIn(seen)[0]?.request;

export function keyIn(seen: Observation): string | undefined {
  const { headers = {}, body = "" } = sentIn(seen) ?? {};
  return (
    Object.entries(headers).find(([name]) => KEY_NAME.test(name))?.[1] ??
    /"\w*idempoten\w*":"([^"]+)"/i.exec(body)?.[1]
  );
}

/**
 * Whether the service stores the idempotency key, looks it up, or forwards it as a key. Logging it does not
 * count.
 */
export function passesOn(key: string, seen: Observation, isIgnored: (table: string) => boolean): boolean {
  return (
    seen.effects.some(({ table, row }) => !isIgnored(table) && JSON.stringify(row).includes(key)) ||
    seen.calls.some(({ from, request: { headers = {}, access, summary, protocol } }) =>
      protocol.startsWith("http")
        ? from !== CLIENTS &&
          Object.entries(headers).some(([name, value]) => KEY_NAME.test(name) && value.includes(key))
        : access?.writes.length === 0 && summary.includes(key),
    )
  );
}

/** How the programs handled a request's idempotency key. */
export interface KeyUse {
  readonly seen: Observation;
  /** Whether a program read the idempotency key header by name. */
  readonly isRead: boolean;
  readonly printed: string;
}

/**
 * Whether the service really uses the idempotency key. Treating it like any other header, or only logging it,
 * does not count.
 */
export function usesKey(
  key: string,
  { seen, isRead, printed }: KeyUse,
  isIgnored: (table: string) => boolean,
): boolean {
  if (passesOn(key, seen, isIgnored)) return isRead || !passesOn(CONTROL_VALUE, seen, isIgnored);
  const logs = printed + JSON.stringify(seen.effects);
  return isRead && logs.split(key).length <= logs.split(CONTROL_VALUE).length;
}

/**
 * The sender-assigned id of an event, as in CloudEvents and Stripe. An id copied from an earlier response
 * does not count.
 */
export function eventIdIn(request: PlanOperation, seen: Observation): unknown {
  const [name = "", id] =
    Object.entries(fieldsOf(jsonOrText(sentIn(seen)?.body ?? ""))).find(([each]) =>
      ["id", "eventid"].includes(plainName(each)),
    ) ?? [];
  const planned = fieldsOf(fieldsOf(request.input)["body"] ?? request.input)[name];
  return typeof id === "string" && referencesIn((planned ?? null) as string | null).length === 0
    ? id
    : undefined;
}

/**
 * Whether the path is a REST resource, which other methods list, change or delete. @param others runs of the
 * other operations
 */
function isOfResource(kind: string, others: readonly Observation[]): boolean {
  return others.some((other) => {
    const [method = "POST", path] = sentIn(other)?.kind.split(" ") ?? [];
    return method !== "POST" && path?.replace(/\/:id$/, "") === kind.split(" ")[1];
  });
}

/**
 * Whether the request could be a webhook: a POST with a body and no credentials, to a non-resource path, that
 * does not get a 201.
 */
export function mayBeEvent(seen: Observation, others: readonly Observation[]): boolean {
  const { kind = "", body = "", headers = {} } = sentIn(seen) ?? {};
  return (
    kind.startsWith("POST ") &&
    !/^(?:\{\})?$/.test(body) &&
    !("cookie" in headers || "authorization" in headers) &&
    seen.answers[0]?.status !== 201 &&
    !isOfResource(kind, others)
  );
}

/**
 * Whether the request is a webhook with at-least-once delivery.
 *
 * @param others runs of the other operations
 * @param hasOwnId whether it was accepted with two different sender-assigned ids
 */
export function isRedelivered(seen: Observation, others: readonly Observation[], hasOwnId: boolean): boolean {
  const { kind = "", body = "", headers = {} } = sentIn(seen) ?? {};
  if (!kind.startsWith("POST ")) return false;
  if (Object.keys(headers).some((name) => DELIVERY_HEADER.test(name.toLowerCase()))) return true;
  if (isOfResource(kind, others)) return false;
  if (hasOwnId && seen.answers[0]?.status !== 201) return true;
  return WEBHOOK_PATH.test(kind) && !SUBSCRIPTION_PATH.test(kind) && !/^\{\}$|^$|"\w*url":/i.test(body);
}
