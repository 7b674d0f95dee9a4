import { beforeAll } from "vitest";
import { holdGuards } from "../../sim/engine/kernel/guards.ts";

/**
 * Installs the guards against real time and randomness once for a test file, as a campaign does. Installing
 * them costs more than a tiny run.
 */
export function holdGuardsInFile(): void {
  beforeAll(() => holdGuards());
}
