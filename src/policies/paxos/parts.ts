import { createAcceptor } from "./acceptor.ts";
import { attemptIn, changesWith } from "../../base/record-changes.ts";
import { createOwnRecords } from "./own-records.ts";
import { createPromises } from "./promises.ts";
import { createProposer } from "./proposer.ts";

/** The components of the policy. As with `NodeParts`, the bug bank replaces one at a time. */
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
