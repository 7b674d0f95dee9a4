/** Tries a machine file as every command will: loading it calls each operation several times, in a run without faults. */
import { blockedText } from "../../engine/check/untested.ts";
import { SystemFileError } from "../../engine/registry/custom/own-system.ts";
import { bindServices } from "../machine-file/bind-services.ts";
import { ProgramError } from "../nodejs/program/program-error.ts";

export interface Proof {
  /** Of the operations, how many succeed: from 0 to 1. It is 0 too if those that do would test nothing. */
  readonly share: number;
  readonly lines: readonly string[];
}

export async function prove(file: string): Promise<Proof> {
  const plain = (text: string): string =>
    text.replace(`${file}: `, "").replace(/^system\.(?:machines\.|operations: )/, "");
  try {
    let blocked: string | undefined;
    const { notes = [] } = await bindServices(file, {
      onBaseline(record) {
        blocked = record.blocked && blockedText(record, record.blocked);
      },
    });
    const lines = notes.map(plain);
    if (blocked !== undefined) return { share: 0, lines: [blocked, ...lines] };
    const [, succeeded = 0, all = 1] = /^without faults, (\d+) of (\d+)/m.exec(lines.join("\n")) ?? [];
    return { share: Number(succeeded) / Number(all), lines };
  } catch (error) {
    if (error instanceof SystemFileError || error instanceof ProgramError)
      return { share: 0, lines: [plain(error.message)] };
    throw error;
  }
}
