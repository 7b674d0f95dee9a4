/** What service testing adds to `cache-sim/sim`. */
export { program } from "./program-machine.ts";
export type { HookedSystem } from "../system-hooks.ts";
export type {
  InlineSystem,
  ProgramExports,
  SimulateSystemOptions,
  SystemSim,
} from "../../script/system-sim.ts";
