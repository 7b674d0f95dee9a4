import { UnavailableError } from "../../src/base/errors.ts";
import { createProposer } from "../../src/policies/paxos/proposer.ts";
import { paxos } from "../../src/policies/paxos.ts";
import { plant, withPaxosParts } from "./plant.ts";

/**
 * A change that was outbid is reported as failed, though some replicas have it and others may go on from it.
 */
export const outbidMeansFailed = plant(
  paxos,
  withPaxosParts({
    createProposer(...args) {
      const proposer = createProposer(...args);
      return {
        ...proposer,
        async accept(operation, record, votes) {
          if (await proposer.accept(operation, record, votes)) return true;
          throw new UnavailableError("somebody else was quicker", null);
        },
      };
    },
  }),
);
