import type { MachineEnv } from "../world/machines/machine-env.ts";

/**
 * Returns a copy of the environment with some parts replaced. It copies getters without calling them, so lazy
 * parts stay lazy.
 */
export function changedEnv(env: MachineEnv, parts: Partial<MachineEnv>): MachineEnv {
  const { getOwnPropertyDescriptors } = Object;
  const own = { ...getOwnPropertyDescriptors(env), ...getOwnPropertyDescriptors(parts) };
  return Object.defineProperties({}, own) as MachineEnv;
}
