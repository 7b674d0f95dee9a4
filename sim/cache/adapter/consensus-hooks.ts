import type { Hooks } from "../../../src/base/hooks.ts";
import { jsonOf } from "../../../src/storage/store/whole-json.ts";
import type { ClaimKind } from "../../engine/world/machines/claims.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";

const USAGE = {
  commit: "kit.hooks.committed({ group, index, entry }) needs a number as index",
  leader: "kit.hooks.elected({ group, term }) needs a number as term",
};

/**
 * Forwards a policy's commit and election reports to the run. A malformed report throws, so that it can never
 * count as agreement.
 */
export function consensusHooks({ id, incarnation, hooks }: MachineEnv): Pick<Hooks, "committed" | "elected"> {
  function claim(kind: ClaimKind, group: string, position: number, value: unknown): void {
    if (!Number.isFinite(position) || typeof group !== "string")
      throw new TypeError(
        `${USAGE[kind]} and an optional string as group, but got ${JSON.stringify(position)} and ${JSON.stringify(group)}`,
      );
    const text = jsonOf(value, "give `kit.hooks.committed` plain data as `entry`");
    hooks.claim?.(kind, { group, position, value: text, incarnation });
  }
  return {
    committed: ({ group = "", index, entry }) => claim("commit", group, index, entry),
    elected: ({ group = "", term }) => claim("leader", group, term, id),
  };
}
