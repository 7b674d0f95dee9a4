import type { PolicyRequest } from "../../src/base/messages.ts";
import { Replica } from "../../src/policies/multi-paxos/replica.ts";
import type { Body } from "../../src/policies/multi-paxos/round.ts";
import { plantInMultiPaxos } from "./plant.ts";

/** A follower accepts appends of an earlier term. */
export const staleAppend = plantInMultiPaxos({
  Replica: class extends Replica {
    override receive(from: string, request: PolicyRequest, term: number, body: Body): void {
      const isFromLeader = request.kind === "append" || request.kind === "recover";
      super.receive(from, request, isFromLeader ? Math.max(term, this.term) : term, body);
    }
  },
});
