import type { CacheRecord } from "../../src/base/record.ts";
import type { Command } from "../../src/policies/multi-paxos/commands.ts";
import { Sessions } from "../../src/policies/multi-paxos/sessions.ts";
import { plantInMultiPaxos } from "./plant.ts";

/** A leader executes a repeated write of one key again. */
export const noDedupe = plantInMultiPaxos({
  Sessions: class extends Sessions {
    override positionOf(command: Command, record: CacheRecord | null): ReturnType<Sessions["positionOf"]> {
      return command.parts === undefined ? null : super.positionOf(command, record);
    }
  },
});
