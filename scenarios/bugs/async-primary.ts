import type { Bug } from "../../sim/cache/bugs/bug.ts";
import { backupServesReads } from "./backup-serves-reads.ts";
import { primaryAcksBeforeDisk } from "./primary-acks-before-disk.ts";
import { primaryRepeatsWrites } from "./primary-repeats-writes.ts";

/** Each of these defects breaks one safety rule of `async-primary`. */
export const asyncPrimaryBugs: readonly Bug[] = [
  {
    id: 75,
    name: "primary-acks-before-disk",
    defect: "A primary and its backups acknowledge a write before it is on their disks.",
    schedule: "The replicas lose power right after a write, and are back before a failover.",
    scenario: "protocol-crashes",
    expected: ["linearizable", "no-contradiction"],
    ...primaryAcksBeforeDisk,
  },
  {
    id: 76,
    name: "primary-repeats-writes",
    defect: "A primary does not recognize a duplicate of a set, and executes it again.",
    schedule: "A duplicate arrives after a later write of the same key.",
    scenario: "dup-storm",
    expected: ["linearizable", "no-contradiction"],
    ...primaryRepeatsWrites,
  },
  {
    id: 77,
    name: "backup-serves-reads",
    defect: "A backup serves reads from its own store, without asking the primary.",
    schedule: "A read at a backup that an acknowledged write has not reached yet.",
    scenario: "hot-key",
    expected: ["linearizable", "no-contradiction"],
    ...backupServesReads,
  },
];
