/** Sends the requests of a trial in its order: one after the other, in a burst, or with one held at a call. */
import type { PlanOperation } from "../../engine/contract/plan.ts";
import type { HoldPoint } from "../../campaign/trials/trials.ts";
import { holdKindOf, inSequence, type Order } from "./observation.ts";
import type { Open, Requester } from "./requester.ts";
import type { Site } from "./site.ts";

export interface Trial {
  readonly requests: readonly PlanOperation[];
  readonly order: Order;
  readonly reads: readonly PlanOperation[];
  readonly settleMs: number;
  /** Between the requests of a sequence. Default: `settleMs`. */
  readonly pauseMs?: number;
  /** It begins in a later second of the clock than this. Tokens that are signed within one second may be equal. */
  readonly inSecondAfter?: "setup" | "now";
  /** Sends the second request to another machine, if there is one. */
  readonly isApart?: boolean;
  /** Opens two connections first, by sending this read twice at once, so that neither request is late for want of one. */
  readonly warmsUpWith?: PlanOperation | undefined;
  /** A sequence ends with the first request that is refused. */
  readonly endsAtRefusal?: boolean;
  /** The rows that the requests have written to this table are deleted before the reads. */
  readonly deletes?: string | undefined;
  /** Runs when the requests have their responses. Its effects are undone with theirs. */
  readonly followUp?: () => Promise<void>;
}

export const alone = (request: PlanOperation, settleMs = 0): Trial => ({
  requests: [request],
  order: inSequence(0),
  reads: [],
  settleMs,
});

/** @returns the requests by their indices, and what ends a hold that has not come about */
export async function sendInOrder(
  site: Site,
  requester: Requester,
  { requests, order, isApart, settleMs, pauseMs = settleMs, endsAtRefusal, followUp }: Trial,
) {
  const open: (Open | undefined)[] = requests.map(() => undefined);
  const send = (index: number): Open =>
    (open[index] = requester.send(
      requests[index] as PlanOperation,
      index === 0 ? "A" : "B",
      isApart === true ? index : 0,
    ));
  let isAsOrdered = true;
  let release: (() => void) | undefined;
  const hold = ({ operation }: Open, { kind, nth, holdMs }: HoldPoint, meanwhile?: () => void): void => {
    let count = 0;
    isAsOrdered = false;
    const ofWaits = site.calls.listenToWaits((machine, activity, own) => {
      if (activity !== operation || own !== kind || site.roleOf(machine) !== "program" || count++ !== nth)
        return 0;
      isAsOrdered = true;
      meanwhile?.();
      return holdMs;
    });
    const ofCalls = site.calls.listen((call, isAnswer, message) => {
      if (!isAnswer || call.activity !== operation || holdKindOf(call) !== kind || count++ !== nth) return;
      isAsOrdered = true;
      message?.holdUntil(site.nowUs() + Math.round(holdMs * 1000));
      meanwhile?.();
    });
    release = () => {
      ofWaits();
      ofCalls();
    };
  };
  if (order.kind === "sequence") {
    for (const [at, index] of order.requests.entries()) {
      const sent = send(index);
      if (at === order.requests.length - 1) break;
      const [answer] = await requester.answersTo([sent], pauseMs);
      if (endsAtRefusal === true && answer?.isAccepted !== true) break;
    }
  } else if (order.kind === "burst") {
    const [request] = requests as [PlanOperation];
    open.splice(0, 2, ...Array.from({ length: order.count }, () => requester.send(request, "A", 0)));
  } else if (order.kind === "delay") hold(send(0), order.at);
  else if (typeof order.at === "number") {
    send(order.first);
    if (order.at > 0) await site.driver.wait(order.at);
    send(1 - order.first);
  } else {
    const first = send(order.first);
    hold(first, order.at, () => send(1 - order.first));
    await requester.until(() => first.sent.ended !== null);
    // Work that it does not wait for may come to the point just after the answer, as when a connection must be opened first.
    if (!isAsOrdered) await requester.untilQuiet([first.operation], first.callUs);
  }
  if (followUp !== undefined) {
    await requester.answersTo(open, 0);
    await followUp();
  }
  return { open, isAsOrdered: () => isAsOrdered, release };
}
