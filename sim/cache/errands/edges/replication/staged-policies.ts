/** `abd` and `quorum` do what `docs/policies.md` says, whatever their owners hold and whichever of them answer first. */
import type { Pick } from "../../drawn-messages.ts";
import { shuffled } from "../timed-cluster.ts";
import { play, type Story } from "./scene.ts";
import { onStage } from "./stage.ts";
import { tryLateOwner } from "./staged-hints.ts";
import { tryCrampedLoad, tryLoad } from "./staged-loads.ts";
import { tryRead, tryTouch } from "./staged-reads.ts";
import { tryCrampedDelete, tryCrampedRead, tryCrampedWrite, tryOversized } from "./staged-room.ts";
import { tryWriteAhead, tryWriteBehind } from "./staged-stamps.ts";
import { tryUnheardWrite, tryWrite } from "./staged-writes.ts";

const times = (count: number, story: Story): Story[] => Array.from({ length: count }, () => story);

const READS = [...times(7, tryRead), ...times(7, tryTouch), tryOversized];
const WRITES = [...times(5, tryWrite), ...times(3, tryUnheardWrite), ...times(4, tryLoad)];
const CRAMPED = [...times(6, tryCrampedWrite), tryCrampedDelete, tryCrampedLoad];

export function checkAbdReads(pick: Pick): Promise<string | null> {
  return onStage(pick, { policy: "abd", eviction: "lru" }, (stage) => play(stage, READS));
}

export function checkAbdWrites(pick: Pick): Promise<string | null> {
  const stories = shuffled(pick, [...WRITES, ...CRAMPED, tryCrampedRead]);
  return onStage(pick, { policy: "abd" }, (stage) => play(stage, stories));
}

export function checkQuorumReads(pick: Pick): Promise<string | null> {
  const stories = [...READS, ...times(3, tryLateOwner)];
  return onStage(pick, { policy: "quorum", eviction: "lru" }, (stage) => play(stage, stories));
}

export function checkQuorumWrites(pick: Pick): Promise<string | null> {
  const stories = [...shuffled(pick, [...WRITES, ...CRAMPED]), tryWriteBehind, tryWriteAhead];
  return onStage(pick, { policy: "quorum" }, (stage) => play(stage, stories));
}
