/**
 * Finds the socket messages that a connection must send first, such as a token or a room to join. A first
 * replay keeps connections open, as the recorded client did. A message that succeeds there and stores nothing
 * counts as a subscription.
 */
import { unescape } from "node:querystring";
import { fieldsOf } from "../../openapi/json.ts";
import { CONNECTION_OF, isListener, isMessage, isOnSocket, KEEP_OPEN } from "../../sockets/methods.ts";
import { isRead, labelOf } from "../http-request.ts";
import { placeholdersIn, type RecordedValues, type RecordedStep } from "../script/script.ts";
import type { ReplayBaseline } from "./baseline.ts";

/** A connection with too many subscriptions replays only the first 4 and the last 8. */
const [FIRST_MAX, LAST_MAX] = [4, 8];

export const onOpenConnections = <T extends RecordedStep>(steps: readonly T[]): T[] =>
  steps.map((step) =>
    isOnSocket(step.method) ? { ...step, headers: { ...step.headers, [KEEP_OPEN]: step.account } } : step,
  );

/**
 * Returns the names of the messages that are subscriptions, given a baseline measured with connections kept
 * open.
 */
export function subscriptionsIn({ service, effective }: ReplayBaseline): string[] {
  const messages = [...service.templates.values()].filter(({ step }) => isMessage(step.method));
  const writes = new Set(
    messages.flatMap(({ step, label, isSetup }) =>
      effective.has(step.name) || isSetup === true ? label : [],
    ),
  );
  return messages.flatMap(({ step, label, isRefused }) =>
    isRefused === true || step.isSignOut === true || writes.has(label) ? [] : step.name,
  );
}

function connectionOf(step: RecordedStep): string {
  if (!isMessage(step.method)) return `${step.account} ${labelOf(step)}`;
  const label = labelOf({ ...step, method: CONNECTION_OF[step.method] as string });
  return `${step.account} ${label.replace(/#[^#]*$/, "")}`;
}

/**
 * Attaches earlier subscriptions to each socket message. A listener gets only those before the last write,
 * since later ones may unsubscribe, and is moved after them.
 */
export function withSubscriptions(steps: readonly RecordedStep[], names: readonly string[]): RecordedStep[] {
  const lastWriteAt = steps.findLastIndex((step) => !isRead(step) && !names.includes(step.name));
  const placed = steps.map((step, at) => {
    if (!isOnSocket(step.method) || "subscribe" in fieldsOf(step.body)) return { step, at };
    const all = steps.filter(
      (each) => names.includes(each.name) && connectionOf(each) === connectionOf(step),
    );
    const before = (end: number): RecordedStep[] => all.filter((each) => steps.indexOf(each) < end);
    const listens = isListener(step.method) && !step.isSignIn;
    const earlier = before(listens ? lastWriteAt : at);
    const wanted = listens && earlier.length === 0 ? all : earlier;
    const own = wanted.filter((_, index) => index < FIRST_MAX || index >= wanted.length - LAST_MAX);
    if (own.length === 0) return { step, at };
    return { step: subscribed(step, own), at: Math.max(at, steps.indexOf(own.at(-1) as RecordedStep) + 0.5) };
  });
  return placed
    .toSorted((a, b) => a.at - b.at)
    .map(({ step }) => (names.includes(step.name) ? { ...step, isSubscription: true } : step));
}

/** Returns one recorded value per placeholder, or nulls if an edit has changed the number of placeholders. */
function recordedOf(step: RecordedStep): RecordedValues {
  const placeholders = placeholdersIn(step);
  return step.recorded?.length === placeholders.length ? step.recorded : placeholders.map(() => null);
}

function subscribed(step: RecordedStep, subscriptions: readonly RecordedStep[]): RecordedStep {
  const subscribe: Record<string, unknown> = {};
  const recorded = [...recordedOf(step)];
  for (const [at, each] of subscriptions.entries()) {
    const { auth: _, subscribe: _own, ...message } = fieldsOf(each.body);
    const event = unescape(/#([^#{]*)$/.exec(each.path)?.[1] ?? "message");
    subscribe[`${event}#${at + 1}`] = message;
    const count = placeholdersIn({ body: message }).length;
    if (count > 0) recorded.push(...recordedOf(each).slice(-count));
  }
  return { ...step, encoding: "json", body: { ...fieldsOf(step.body), subscribe }, recorded };
}
