import { createAcceptor } from "./acceptor.ts";
import { attemptIn, changesWith } from "../../base/record-changes.ts";
import { createOwnRecords } from "./own-records.ts";
import { createPromises } from "./promises.ts";
import { createProposer } from "./proposer.ts";

/**
 * The components of the Paxos policy. Tests replace one at a time with a deliberately buggy version, as they
 * do with `NodeParts`.
 */
export const PAXOS_PARTS = {
  createPromises,
  createAcceptor,
  createProposer,
  createOwnRecords,
  attemptIn,
  changesWith,
};

export type PaxosParts = Readonly<typeof PAXOS_PARTS>;
