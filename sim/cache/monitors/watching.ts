/** Helpers that all monitors use to observe a node and report violations. */
import type { Policy } from "../../../src/policies/policy.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { contradictionNote } from "../../engine/contract/system-note.ts";

/** Reports a contradiction, which violates the `no-contradiction` invariant. */
export type Report = (contradiction: string) => void;

/** Like `Report`, but ignores null, which is what a check returns when it finds no contradiction. */
export type ReportIfAny = (contradiction: string | null) => void;

export function reporterOf(machine: Pick<MachineEnv, "journal">): ReportIfAny {
  return (contradiction) => {
    if (contradiction !== null) machine.journal(contradictionNote(contradiction));
  };
}

export function wrapped(policy: Policy, create: Policy["create"]): Policy {
  return { ...policy, create };
}

/** Observes a promise's result and returns the original promise, so that the caller sees no extra delay. */
export function onResult<Result>(
  work: Promise<Result>,
  listen: (result: Result) => void,
  onFailure = () => {},
): Promise<Result> {
  work.then(listen, onFailure);
  return work;
}

/** Like `onResult`, but tells the listener only whether the work succeeded. */
export function onEnd(work: Promise<void>, listen: (isDone: boolean) => void): Promise<void> {
  return onResult(
    work,
    () => listen(true),
    () => listen(false),
  );
}
