import type { ServiceProgram } from "../../machine-file/service-system.ts";

/** Declares a machine that runs a file or an npm package's command, with the given settings. */
export function program(file: string, settings: Omit<ServiceProgram, "program"> = {}): ServiceProgram {
  return { program: file, ...settings };
}
