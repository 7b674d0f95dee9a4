/**
 * Returns the virtual delay of thread pool work. It is 0 unless the race search delays the work so that
 * another request overtakes it.
 */
import { AsyncResource } from "node:async_hooks";
import { activeWiretap, type WaitKind } from "../net/wiretap.ts";
import type { ProgramInstance } from "../program-instance.ts";

export const holdMsOf = (instance: ProgramInstance, kind: WaitKind): number =>
  activeWiretap()?.waits(instance, kind) ?? 0;

/** Continues immediately, or after the delay that the race search has injected into this kind of wait. */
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
