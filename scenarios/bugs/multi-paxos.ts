import type { Bug } from "../../sim/cache/bugs/bug.ts";
import { entryUnfinished } from "./entry-unfinished.ts";
import { figure8 } from "./figure-8.ts";
import { followerAcksBeforeDisk } from "./follower-acks-before-disk.ts";
import { leaderCountsBeforeDisk } from "./leader-counts-before-disk.ts";
import { noDedupe } from "./no-dedupe.ts";
import { noReadindex } from "./no-readindex.ts";
import { noRecheckAfterDisk } from "./no-recheck-after-disk.ts";
import { noRecovery } from "./no-recovery.ts";
import { staleAppend } from "./stale-append.ts";
import { termForgotten } from "./term-forgotten.ts";
import { voteNotDurable } from "./vote-not-durable.ts";
import { votesTwice } from "./votes-twice.ts";

/** Each of these defects breaks one safety rule of `multi-paxos`. */
export const multiPaxosBugs: readonly Bug[] = [
  {
    id: 60,
    name: "term-forgotten",
    defect: "A replica forgets its term when it restarts, and follows a deposed leader again.",
    schedule: "A voter restarts, and the deposed leader reaches it before the new leader does.",
    scenario: "bugs/restarted-voters",
    expected: ["linearizable", "no-contradiction", "one-leader-per-term"],
    ...termForgotten,
  },
  {
    id: 61,
    name: "votes-twice",
    defect: "A replica votes for two candidates in one term.",
    schedule: "Two candidates that cannot reach each other ask the same voter at the same time.",
    scenario: "bugs/rival-candidates",
    expected: ["linearizable", "no-contradiction", "one-leader-per-term"],
    ...votesTwice,
  },
  {
    id: 62,
    name: "vote-not-durable",
    defect: "A replica votes without writing the term to its disk.",
    schedule:
      "A voter restarts before the first append of the new leader, and then acknowledges a write of the old one.",
    scenario: "bugs/rival-candidates",
    expected: ["linearizable", "no-contradiction", "one-leader-per-term"],
    ...voteNotDurable,
  },
  {
    id: 63,
    name: "stale-append",
    defect: "A follower accepts appends of an earlier term.",
    schedule: "A deposed leader reaches a follower before it learns of its successor.",
    scenario: "bugs/idle-leaders",
    expected: ["linearizable", "no-contradiction"],
    ...staleAppend,
  },
  {
    id: 64,
    name: "no-recheck-after-disk",
    defect:
      "A follower acknowledges an append although it has entered a later term while it waited for its disk.",
    schedule: "An election while an append of the old leader waits for a slow disk.",
    scenario: "bugs/slow-followers",
    expected: ["linearizable", "no-contradiction"],
    ...noRecheckAfterDisk,
  },
  {
    id: 65,
    name: "follower-acks-before-disk",
    defect: "A follower acknowledges an append before it is on its disk.",
    schedule: "A follower loses power right after a commit, and then forms a quorum without the leader.",
    scenario: "protocol-crashes",
    expected: ["linearizable", "no-contradiction"],
    ...followerAcksBeforeDisk,
  },
  {
    id: 66,
    name: "leader-counts-before-disk",
    defect: "A leader counts itself towards the quorum before the append is on its disk.",
    schedule:
      "The leader loses power right after a commit, and then forms a quorum with a replica that missed it.",
    scenario: "protocol-crashes",
    expected: ["linearizable", "no-contradiction"],
    ...leaderCountsBeforeDisk,
  },
  {
    id: 67,
    name: "no-readindex",
    defect: "A leader serves reads without confirming that it still leads.",
    schedule: "A read at a leader that was cut off, after a write at its successor.",
    scenario: "bugs/idle-leaders",
    expected: ["linearizable", "no-contradiction"],
    ...noReadindex,
  },
  {
    id: 68,
    name: "no-recovery",
    defect: "A new leader serves from its own store, without recovering the records of a quorum.",
    schedule: "A replica that missed a write wins the next election.",
    scenario: "protocol-failovers",
    expected: ["linearizable", "no-contradiction"],
    ...noRecovery,
  },
  {
    id: 69,
    name: "figure-8",
    defect: "A leader serves an uncommitted record of an earlier term without committing it in its own term.",
    schedule:
      "A write reaches a minority, the next leader serves it, and a third leader finds another record.",
    scenario: "protocol-failovers",
    expected: ["linearizable", "no-contradiction"],
    ...figure8,
  },
  {
    id: 70,
    name: "no-dedupe",
    defect: "A leader executes a repeated write of one key again.",
    schedule: "The result of a write is lost, and another write comes before the retry.",
    scenario: "protocol-failovers",
    expected: ["linearizable", "no-contradiction"],
    ...noDedupe,
  },
  {
    id: 71,
    name: "entry-unfinished",
    defect: "A new leader does not finish the last transaction of its predecessor.",
    schedule: "A leader fails while only some records of a transaction have been stored or copied.",
    scenario: "bugs/torn-transactions",
    expected: ["atomic-transactions"],
    ...entryUnfinished,
  },
];
