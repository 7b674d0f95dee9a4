/** The `node:net` module of one program instance. It is Node's own, except that the `autoSelectFamily` defaults are per instance. */
import net from "node:net";
import { memoized } from "../../../engine/kernel/collections.ts";
import { changedModule } from "../changed-module.ts";
import type { ProgramInstance } from "../program-instance.ts";

/** The defaults for whether sockets try every address of a host, and for the timeout of each attempt. */
export interface FamilyChoice {
  isAutomatic: boolean;
  timeoutMs: number;
}

const choices = new WeakMap<ProgramInstance, FamilyChoice>();

export function familyChoiceOf(instance: ProgramInstance): FamilyChoice {
  return memoized(choices, instance, () => ({
    isAutomatic: net.getDefaultAutoSelectFamily(),
    timeoutMs: net.getDefaultAutoSelectFamilyAttemptTimeout(),
  }));
}

export function createNet(instance: ProgramInstance): typeof net {
  const choice = familyChoiceOf(instance);
  return changedModule(net, {
    getDefaultAutoSelectFamily: () => choice.isAutomatic,
    setDefaultAutoSelectFamily(isAutomatic: boolean): void {
      const before = net.getDefaultAutoSelectFamily();
      // Let Node validate the argument, then restore the real default.
      net.setDefaultAutoSelectFamily(isAutomatic);
      net.setDefaultAutoSelectFamily(before);
      choice.isAutomatic = isAutomatic;
    },
    getDefaultAutoSelectFamilyAttemptTimeout: () => choice.timeoutMs,
    setDefaultAutoSelectFamilyAttemptTimeout(timeoutMs: number): void {
      const before = net.getDefaultAutoSelectFamilyAttemptTimeout();
      net.setDefaultAutoSelectFamilyAttemptTimeout(timeoutMs);
      choice.timeoutMs = net.getDefaultAutoSelectFamilyAttemptTimeout();
      net.setDefaultAutoSelectFamilyAttemptTimeout(before);
    },
  });
}
