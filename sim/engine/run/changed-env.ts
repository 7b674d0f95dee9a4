import type { MachineEnv } from "../world/machines/machine-env.ts";

/**
 * Returns the same environment with some parts replaced. Parts that are created when first used are not
 * created by this.
 */
export function changedEnv(env: MachineEnv, parts: Partial<MachineEnv>): MachineEnv {
  const { getOwnPropertyDescriptors } = Object;
  const own = { ...getOwnPropertyDescriptors(env), ...getOwnPropertyDescriptors(parts) };
  return Object.defineProperties({}, own) as MachineEnv;
}
