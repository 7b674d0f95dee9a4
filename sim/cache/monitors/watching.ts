/** What all monitors use to follow a node and to report. */
import type { Policy } from "../../../src/policies/policy.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { contradictionNote } from "../../engine/contract/system-note.ts";

/** Reports a contradiction, which breaks `no-contradiction`. */
export type Report = (contradiction: string) => void;

/** Also takes null, which a check returns if it has found none. */
export type ReportIfAny = (contradiction: string | null) => void;

export function reporterOf(machine: Pick<MachineEnv, "journal">): ReportIfAny {
  return (contradiction) => {
    if (contradiction !== null) machine.journal(contradictionNote(contradiction));
  };
}

/** The same policy, with another way to create its nodes. */
export function wrapped(policy: Policy, create: Policy["create"]): Policy {
  return { ...policy, create };
}

/** Listens for a result, and returns the same promise, so that its caller is not delayed. */
export function onResult<Result>(
  work: Promise<Result>,
  listen: (result: Result) => void,
  onFailure = () => {},
): Promise<Result> {
  work.then(listen, onFailure);
  return work;
}

/** Like `onResult`, for whether the work succeeded. */
export function onEnd(work: Promise<void>, listen: (isDone: boolean) => void): Promise<void> {
  return onResult(
    work,
    () => listen(true),
    () => listen(false),
  );
}
