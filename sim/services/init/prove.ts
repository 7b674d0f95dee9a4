/**
 * Checks a machine file by loading it as any command would, which calls each operation several times in a run
 * without faults.
 */
import { blockedText } from "../../engine/check/untested.ts";
import type { System } from "../../engine/contract/system.ts";
import { SystemFileError } from "../../engine/registry/custom/own-system.ts";
import type { BindListeners } from "../machine-file/bind-generated.ts";
import { bindServices } from "../machine-file/bind-services.ts";
import { forgetOwnCode } from "../nodejs/program/module-code.ts";
import { ProgramError } from "../nodejs/program/program-error.ts";
import type { GeneratedWorkload, Outcome, WorkloadContext } from "../workloads/generated-workload.ts";
import { runCalm } from "./run-calm.ts";

export interface Proof {
  readonly outcomes: readonly Outcome[];
  /**
   * The fraction of operations that succeed, from 0 to 1. It is also 0 if the successful ones would test
   * nothing.
   */
  readonly share: number;
  readonly lines: readonly string[];
  readonly privateFiles: readonly string[];
  /**
   * Whether the outcomes come from generated operations, which are the ones that `workingWrites` is checked
   * against.
   */
  readonly isGenerated: boolean;
  /** The loaded system, with which the caller can boot it again. Set only for generated operations. */
  readonly context?: WorkloadContext | undefined;
  readonly learnedLinks?: GeneratedWorkload["learnedLinks"];
  /** Why the machine file cannot be run. */
  readonly problem?: string;
}

export const failedProof = (problem: string): Proof => ({
  outcomes: [],
  share: 0,
  lines: [problem],
  privateFiles: [],
  isGenerated: false,
  problem,
});

/**
 * Strips the file name and property path from a message, since the user did not write the machine file and
 * would not know them.
 */
export const withoutPlace = (file: string, text: string): string =>
  text.replace(`${file}: `, "").replace(/^system\.(?:machines\.|operations: )/, "");

export async function prove(
  file: string,
  { isNewCheckout = false, watchJobs }: Pick<BindListeners, "isNewCheckout" | "watchJobs"> = {},
): Promise<Proof> {
  forgetOwnCode();
  try {
    let blocked: string | undefined;
    let generated: GeneratedWorkload | undefined;
    let context: WorkloadContext | undefined;
    const system: System = await bindServices(file, {
      onBaseline: (record) => void (blocked = record.blocked && blockedText(record, record.blocked)),
      onWorkload: (...given) => void ([generated, context] = given),
      isNewCheckout,
      watchJobs,
    });
    let outcomes = generated && (generated.outcomes ?? []);
    const about = {
      context,
      learnedLinks: generated?.learnedLinks,
      privateFiles: generated?.privateFiles ?? [],
      isGenerated: generated?.outcomes !== undefined,
    };
    const lines = (system.notes ?? []).map((note) => withoutPlace(file, note));
    if (outcomes === undefined) {
      ({ outcomes, blocked } = await runCalm(system));
      const count = outcomes.filter(({ refusal }) => refusal === undefined).length;
      lines.push(`without faults, ${count} of ${outcomes.length} operations succeed`);
    }
    if (blocked !== undefined) return { ...about, outcomes, share: 0, lines: [blocked, ...lines] };
    const [, succeeded = 0, all = 1] = /^without faults, (\d+) of (\d+)/m.exec(lines.join("\n")) ?? [];
    return { ...about, outcomes, share: Number(succeeded) / Number(all), lines };
  } catch (error) {
    if (error instanceof SystemFileError || error instanceof ProgramError)
      return failedProof(withoutPlace(file, error.message));
    throw error;
  }
}
