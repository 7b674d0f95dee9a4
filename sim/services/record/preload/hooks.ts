/**
 * Hooks that observe function calls in a real process. An error in a hook never affects the observed call.
 */
import { lookBefore } from "../look-before.ts";
import type { EventLog } from "./event-log.ts";

export interface Hooks {
  readonly safely: (work: () => void) => void;
  readonly before: (owner: object, name: string, look: (args: unknown[], self: never) => void) => void;
  readonly after: (owner: object, name: string, look: (args: unknown[], result: unknown) => void) => void;
}

export function createHooks(log: EventLog): Hooks {
  let isLooking = false;
  function safely(work: () => void): void {
    // Ignore calls that a hook itself makes, since they are not the program's.
    if (isLooking) return;
    isLooking = true;
    try {
      work();
    } catch (error) {
      log.note({ type: "problem", text: String(error) });
    } finally {
      isLooking = false;
    }
  }
  return {
    safely,
    before: (owner, name, look) =>
      lookBefore(owner, name, (self: never, args) => safely(() => look(args, self))),
    after(owner, name, look) {
      const apply = (original: () => unknown, self: unknown, args: unknown[]): unknown => {
        const result: unknown = Reflect.apply(original, self, args);
        safely(() => look(args, result));
        return result;
      };
      Reflect.set(owner, name, new Proxy(Reflect.get(owner, name) as () => unknown, { apply }));
    },
  };
}
