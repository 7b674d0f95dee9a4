/** `abd` and `quorum` do what `docs/policies.md` says, whatever their owners hold and whichever of them answer first. */
import type { Pick } from "../../drawn-messages.ts";
import { shuffled } from "../timed-cluster.ts";
import { play, type Story } from "./scene.ts";
import { onStage } from "./stage.ts";
import { tryCrampedLoad, tryLoad } from "./staged-loads.ts";
import { tryRead, tryTouch } from "./staged-reads.ts";
import { tryWriteAhead, tryWriteBehind } from "./staged-stamps.ts";
import { tryCrampedWrite, tryUnheardWrite, tryWrite } from "./staged-writes.ts";

const twice = (stories: readonly Story[]): Story[] => [...stories, ...stories];

const READS = twice(twice([tryRead, tryTouch, tryTouch]));
const WRITES = [
  ...twice([tryWrite, tryCrampedWrite, tryCrampedWrite, tryUnheardWrite, tryLoad]),
  tryCrampedLoad,
];

export function checkAbdReads(pick: Pick): Promise<string | null> {
  return onStage(pick, "abd", (stage) => play(stage, READS));
}

export function checkAbdWrites(pick: Pick): Promise<string | null> {
  return onStage(pick, "abd", (stage) => play(stage, shuffled(pick, WRITES)));
}

export function checkQuorumReads(pick: Pick): Promise<string | null> {
  return onStage(pick, "quorum", (stage) => play(stage, READS));
}

export function checkQuorumWrites(pick: Pick): Promise<string | null> {
  const stories = [...shuffled(pick, WRITES), tryWriteBehind, tryWriteAhead];
  return onStage(pick, "quorum", (stage) => play(stage, stories));
}
