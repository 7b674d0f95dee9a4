import type { EffectEvent, EmitFn } from "./events.ts";
import type { OperationContext } from "./operation-context.ts";

export type Unstamped<Event> = Event extends unknown ? Omit<Event, "effectId" | "timestamp"> : never;

/** Adds the id of the operation and the time, and swallows what `emit` throws. */
export function report(emit: EmitFn, context: OperationContext, event: Unstamped<EffectEvent>): void {
  const effectId = context.operation.id;
  try {
    emit({ ...event, effectId, timestamp: context.waitClock().now().wallMs });
  } catch {
    // Ignore errors from the `emit` hook, so that they cannot change the result of the running effect.
  }
}
