import { InvalidArgumentError } from "../errors.ts";
import { describe } from "../names.ts";
import { type AuditFilters, isOf, requireFilters } from "./audit-log.ts";
import { type CacheEvent, selectsOperations } from "./events.ts";

export type EventFilters = Omit<AuditFilters, "since">;
export type EventListener = (event: CacheEvent) => void;

export interface Subscriptions {
  /** Returns a function that unsubscribes. The same listener may subscribe several times. */
  subscribe(listener: EventListener, filters?: EventFilters): () => void;
  /** Whether any listener wants the start or end events of operations. */
  wantOperations(): boolean;
  /** Notifies the listeners. Never throws, so that a listener cannot affect the cache. */
  emit(event: CacheEvent): void;
}

interface Subscription {
  readonly listener: EventListener;
  readonly filters: EventFilters;
}

export function createSubscriptions(first: EventListener | undefined): Subscriptions {
  // The array is replaced rather than mutated, so that unsubscribing during an event skips no listener.
  let subscriptions: readonly Subscription[] = first === undefined ? [] : [{ listener: first, filters: {} }];
  let operationListeners = subscriptions.length;

  return {
    wantOperations: () => operationListeners > 0,
    subscribe(listener, filters) {
      if (typeof listener !== "function") {
        const problem = `a listener must be a function, got ${describe(listener)}`;
        throw new InvalidArgumentError("invalid-options", problem);
      }
      requireFilters(filters);
      const subscription = { listener, filters: filters ?? {} };
      subscriptions = [...subscriptions, subscription];
      const count = selectsOperations(filters?.type) ? 1 : 0;
      operationListeners += count;
      return () => {
        if (subscriptions.includes(subscription)) operationListeners -= count;
        subscriptions = subscriptions.filter((other) => other !== subscription);
      };
    },
    emit(event) {
      for (const { listener, filters } of subscriptions) {
        if (!isOf(event, filters)) continue;
        try {
          const reported: unknown = listener(event);
          // Ignore a rejection of the returned promise, because an unhandled rejection would end the process.
          if (reported instanceof Promise) reported.catch(() => {});
        } catch {
          // A failing listener must not affect other listeners or the cache.
        }
      }
    },
  };
}
