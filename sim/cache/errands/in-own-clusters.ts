/** What programs can only know when a small cluster is all theirs: they cut off, end and slow down its nodes. */
import { loseHolder } from "./abandoned-locks.ts";
import { loadAfterCrash } from "./crashed-loaders.ts";
import { changeWhileStale, loadUnreadable, shareLoads } from "./changed-while-loading.ts";
import { askTheDying, callWhenCutOff } from "./cut-off-calls.ts";
import { listWhenCutOff } from "./cut-off-pages.ts";
import { clearMeanwhile, deleteMeanwhile } from "./deleted-meanwhile.ts";
import { createPick, type Errand } from "./errand.ts";
import { answerLate } from "./late-answers.ts";
import { askWithoutOne, countAtOnce } from "./many-at-once.ts";
import { missLate, writeWhileLoading } from "./overtaken-loads.ts";
import { tryAllCalls } from "./policy-limits.ts";
import { followQuietly } from "./quiet-followers.ts";
import { loseWrites, returnAlone, returnFromLoad } from "./returned-nodes.ts";
import { endWithValue } from "./shortest-copies.ts";
import { writeAhead, writeBurst } from "./writers-ahead.ts";

const ERRANDS_THERE = [
  answerLate,
  askWithoutOne,
  callWhenCutOff,
  callWhenCutOff,
  countAtOnce,
  followQuietly,
  loadAfterCrash,
  loseHolder,
] as const;

/** Whoever sends clients here may have chosen by the remainder of the number, so that says nothing. */
export async function inOwnCluster(errand: Errand): Promise<void> {
  const place = Math.floor(errand.number / 3) % ERRANDS_THERE.length;
  await (ERRANDS_THERE[place] as (typeof ERRANDS_THERE)[number])(errand);
}

/** The same for clients who do nothing else, and for those that take more time. */
const ALL = [
  ...new Set(ERRANDS_THERE),
  deleteMeanwhile,
  deleteMeanwhile,
  clearMeanwhile,
  listWhenCutOff,
  listWhenCutOff,
  endWithValue,
  changeWhileStale,
  changeWhileStale,
  shareLoads,
  shareLoads,
  loadUnreadable,
  loseWrites,
  returnAlone,
  returnFromLoad,
  tryAllCalls,
  tryAllCalls,
  writeAhead,
  writeBurst,
  writeWhileLoading,
  writeWhileLoading,
  missLate,
  askTheDying,
];

export async function own(errand: Errand): Promise<void> {
  await (ALL[createPick(`own ${errand.id}`)(ALL.length)] as (typeof ALL)[number])(errand);
}
