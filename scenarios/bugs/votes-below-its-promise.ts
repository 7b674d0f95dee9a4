import { createAcceptor } from "../../src/policies/paxos/acceptor.ts";
import { readAnswer } from "../../src/policies/paxos/messages.ts";
import { paxos } from "../../src/policies/paxos.ts";
import { plant, withPaxosParts } from "./plant.ts";

/** A replica confirms a record of an older ballot than it has promised to vote for. */
export const votesBelowItsPromise = plant(
  paxos,
  withPaxosParts({
    createAcceptor(...args) {
      const answer = createAcceptor(...args);
      return (from, request) => {
        const reply = answer(from, request);
        const isRefusal = request.kind === "accept" && readAnswer(reply)?.outcome === "refuses";
        return reply !== null && isRefusal ? { ...reply, body: { outcome: "accepts" } } : reply;
      };
    },
  }),
);
