import { createProposer } from "../../src/policies/paxos/proposer.ts";
import { paxos } from "../../src/policies/paxos.ts";
import { plant, withPaxosParts } from "./plant.ts";

/** A proposer goes on from what the first replica holds that answers, and not from the newest. */
export const takesTheFirstAnswer = plant(
  paxos,
  withPaxosParts({
    createProposer(...args) {
      const proposer = createProposer(...args);
      return {
        ...proposer,
        async prepare(operation, isSettled) {
          const prepared = await proposer.prepare(operation, isSettled);
          if (prepared === null) return null;
          const first = prepared.quorumCall.replies.find((reply) => reply?.type === "policy-reply");
          return first?.type === "policy-reply" ? { ...prepared, record: first.record } : prepared;
        },
      };
    },
  }),
);
