import { CLIENTS, REPLICA_MESSAGE } from "../../contract/program-steps.ts";
import { LINGER_MS } from "../../world/faults/term.ts";
import { MessageHold } from "../../world/network/message-hold.ts";
import type { Simulation } from "../simulation.ts";
import type { TermStage } from "./stage.ts";

/**
 * Holds the response to a candidate's request number `round` until the candidate repeats that request in its next election. The
 * candidate is then muted briefly, so that nobody else learns of that election. Returns a function that ends the fault.
 */
export function delayResponse(simulation: Simulation, stage: TermStage, round: number, leader: string) {
  const { kernel, world } = simulation;
  const hold = new MessageHold(kernel);
  const requestTimesUs = new Set<number>();
  let link: readonly [string, string] | undefined;
  stage.listen("sends", [REPLICA_MESSAGE], (from, message) => {
    const to = message?.receiver?.() ?? leader;
    if (from === leader || to === leader || hold.isReleased) return;
    const [candidate, voter] = (link ??= [from, to]);
    if (from === candidate && to === voter) requestTimesUs.add(kernel.nowUs);
    else if (to === candidate && requestTimesUs.size === round) message?.hold?.(hold);
    if (requestTimesUs.size < 2 * round) return;
    world.network.impose(hold, { matches: (a, b) => a === candidate && b !== CLIENTS, isBlocked: true });
    hold.release();
    stage.after(LINGER_MS, () => world.network.lift(hold));
  });
  return (): void => {
    hold.release();
    world.network.lift(hold);
  };
}
