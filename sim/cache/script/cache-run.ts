import type { ScriptRun } from "../../campaign/script/script-target.ts";
import type { NodeOptions } from "../configuration/deployed-options.ts";
import type { CacheCalls } from "./cache-calls.ts";
import type { ScriptCluster } from "./script-cluster.ts";

export interface CacheRun extends ScriptRun {
  readonly cluster: ScriptCluster;
  readonly cacheCalls: CacheCalls;
  readonly options: NodeOptions;
}
