/** `node:net` of one instance: Node's own, with choices that no other machine shares. */
import net from "node:net";
import { memoized } from "../../../engine/kernel/collections.ts";
import { changedModule } from "../changed-module.ts";
import type { ProgramInstance } from "../program-instance.ts";

/** Whether sockets try all addresses of a name, and how long each, unless they say otherwise. */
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
      // Node says what is wrong with it, in its own words.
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
