import { InvalidArgumentError } from "../errors.ts";
import { describe } from "../names.ts";
import { type AuditFilters, isOf, requireFilters } from "./audit-log.ts";
import { type CacheEvent, selectsOperations } from "./events.ts";

export type EventFilters = Omit<AuditFilters, "since">;
export type EventListener = (event: CacheEvent) => void;

/** Who is notified of events as they happen. */
export interface Subscriptions {
  /** Returns a way to end it. The same listener may subscribe several times. */
  subscribe(listener: EventListener, filters?: EventFilters): () => void;
  /** Whether anybody listens for the start or the end of operations. */
  wantOperations(): boolean;
  /** Never throws: watching must not change what is watched. */
  emit(event: CacheEvent): void;
}

interface Subscription {
  readonly listener: EventListener;
  readonly filters: EventFilters;
}

export function createSubscriptions(first: EventListener | undefined): Subscriptions {
  // Replaced, not changed: ending a subscription while an event is emitted skips no listener.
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
          // A rejection that nobody handles ends the process.
          if (reported instanceof Promise) reported.catch(() => {});
        } catch {
          // A listener that fails must not keep the others from hearing, nor the cache from working.
        }
      }
    },
  };
}
