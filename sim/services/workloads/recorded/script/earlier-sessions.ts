/**
 * Drops the requests that a later run of `record` repeated, under any account. The later requests are kept
 * because the saved database copy is the state that they started from.
 */
import { isRead } from "../http-request.ts";
import type { Attributed } from "./account.ts";
import { sourcesOf, type RecordedStep } from "./script.ts";

/**
 * Drops requests that a later recording session repeated, unless a request that is kept needs them.
 * @param steps one step per exchange
 * @param formOf returns the same key for steps that repeat each other
 */
export function withoutSuperseded(
  exchanges: readonly Attributed[],
  steps: readonly RecordedStep[],
  formOf: (step: RecordedStep) => string,
): Attributed[] {
  const all = exchanges.map((exchange, at) => ({
    exchange,
    step: steps[at] as RecordedStep,
    session: exchange.session ?? 0,
  }));
  const lastSessions = new Map(all.map(({ step, session }) => [formOf(step), session]));
  const linked = new Set<string>();
  const senders = new Set<string>();
  /**
   * The recording sessions whose earlier writes or reads are kept: a write may need earlier writes, a login a
   * read's cookie.
   */
  const [needWrites, needReads] = [new Set<number>(), new Set<number>()];
  const kept = new Set<Attributed>();
  for (const { exchange, step, session } of all.toReversed()) {
    const isNeeded =
      lastSessions.get(formOf(step)) === session ||
      linked.has(step.name) ||
      (step.isSignIn && senders.has(step.account)) ||
      (isRead(step) ? needReads : needWrites).has(session);
    if (!isNeeded) continue;
    kept.add(exchange);
    senders.add(step.account);
    for (const name of sourcesOf(step)) linked.add(name);
    if (step.isSignIn) needReads.add(session);
    if (!isRead(step) && exchange.role !== "logout") needWrites.add(session);
  }
  return exchanges.filter((each) => kept.has(each));
}
