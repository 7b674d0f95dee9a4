/** The hooks of a monitor that follow what a node is asked, and whom it asks. */
import type { Witness } from "../../../src/base/witness.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { createAnswerWatch } from "./answered-requests.ts";
import { createBallotWatch } from "./ballot-watch.ts";
import { exemptsItself, noteBarrier } from "./barrier-watch.ts";
import type { ClusterView, SeenNode } from "./cluster-view.ts";
import { votesUninformed } from "./decisions.ts";
import { createGivenVoteWatch } from "./given-votes.ts";
import { ignoredTooEarly } from "./ignored-requests.ts";
import { oversized } from "./message-sizes.ts";
import { sparedTheNearest } from "./nearest-replicas.ts";

export function requestHooks(
  view: ClusterView,
  self: SeenNode,
  plan: Plan,
  report: (contradiction: string | null) => void,
): Pick<Witness, "heard" | "answers" | "ignored" | "spared" | "asksInVain"> {
  const { id } = self;
  const answered = createAnswerWatch(id);
  const lookAtBallot = createBallotWatch();
  const votes = createGivenVoteWatch(self);
  return {
    heard(peer, request, epoch) {
      votes.heard(peer, request, epoch);
      report(oversized(peer, request, plan));
      answered.heard(peer, request);
      noteBarrier(view, self, peer, request);
      report(lookAtBallot(peer, request) ?? votesUninformed(self) ?? exemptsItself(view, peer, request));
    },
    answers(peer, reply) {
      report(answered.answers(peer, reply) ?? votes.answers(peer, reply) ?? oversized(id, reply, plan));
    },
    ignored: (peer, request) => report(ignoredTooEarly(view, self, peer, request)),
    spared: (asked, others) => report(sparedTheNearest(self, asked, others)),
    asksInVain: (peer, type) => report(`${id} sent a "${type}" to ${peer}, and nobody waited for the answer`),
  };
}
