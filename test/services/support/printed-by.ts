import { createMachines } from "../../../sim/services/nodejs/machines.ts";
import type { Program } from "../../../sim/services/nodejs/program/program.ts";

/** Runs the programs for one second of virtual time, and returns everything that they print. */
export async function printedBy(
  programs: Readonly<Record<string, Program>>,
  env: Readonly<Record<string, string>> = {},
): Promise<string> {
  const machines = createMachines({ programs, env });
  await machines.kernel.run(1_000_000);
  machines.stop();
  return machines.written.map(({ text }) => text).join("");
}
