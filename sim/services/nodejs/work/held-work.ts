/** Work on the thread pool takes no virtual time, unless a trial holds it so that another request comes in meanwhile. */
import { AsyncResource } from "node:async_hooks";
import { activeWiretap, type WaitKind } from "../net/wiretap.ts";
import type { ProgramInstance } from "../program-instance.ts";

export const holdMsOf = (instance: ProgramInstance, kind: WaitKind): number =>
  activeWiretap()?.waits(instance, kind) ?? 0;

/** Goes on at once, or after the hold. */
export const afterHold = (instance: ProgramInstance, kind: WaitKind, goOn: () => void): void =>
  after(instance, holdMsOf(instance, kind), goOn);

export function after(instance: ProgramInstance, holdMs: number, goOn: () => void): void {
  if (holdMs === 0) return goOn();
  const context = new AsyncResource("ThreadPool");
  instance.hold(1);
  instance.machine.timers.start("mono", instance.watch.now().monoMs + holdMs, () =>
    instance.enter(() => {
      instance.hold(-1);
      goOn();
    }, context),
  );
}
