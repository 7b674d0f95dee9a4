import { createAcceptor } from "./acceptor.ts";
import { attemptIn, changesWith } from "../../base/record-changes.ts";
import { createOwnRecords } from "./own-records.ts";
import { createPromises } from "./promises.ts";
import { createProposer } from "./proposer.ts";

/** The components of the Paxos policy. Tests replace one at a time with a deliberately buggy version, as they do with `NodeParts`. */
export interface PaxosParts {
  readonly createPromises: typeof createPromises;
  readonly createAcceptor: typeof createAcceptor;
  readonly createProposer: typeof createProposer;
  readonly createOwnRecords: typeof createOwnRecords;
  readonly attemptIn: typeof attemptIn;
  readonly changesWith: typeof changesWith;
}

export const PAXOS_PARTS: PaxosParts = {
  createPromises,
  createAcceptor,
  createProposer,
  createOwnRecords,
  attemptIn,
  changesWith,
};
