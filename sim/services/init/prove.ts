/** Tries a machine file as every command will: loading it calls each operation several times, in a run without faults. */
import { SystemFileError } from "../../engine/registry/custom/own-system.ts";
import { loadServices } from "../machine-file/bind-services.ts";

export interface Proof {
  /** Of the operations, how many succeed: from 0 to 1. */
  readonly share: number;
  readonly lines: readonly string[];
}

export async function prove(file: string): Promise<Proof> {
  const plain = (text: string): string =>
    text.replace(`${file}: `, "").replace(/^system\.(?:machines\.|operations: )/, "");
  try {
    const { notes = [] } = await loadServices(file);
    const lines = notes.map(plain);
    const [, succeeded = 0, all = 1] = /^without faults, (\d+) of (\d+)/m.exec(lines.join("\n")) ?? [];
    return { share: Number(succeeded) / Number(all), lines };
  } catch (error) {
    if (error instanceof SystemFileError) return { share: 0, lines: [plain(error.message)] };
    throw error;
  }
}
