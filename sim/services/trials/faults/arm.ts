/** Injects a fault into a chosen backend call when a request makes that call again. */
import type { CallListener } from "../../calls/connection.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import type { Site } from "../site.ts";
import { type Fault, FAULTS, isMail, isOfJournal, isOnDisk, nameOf, RESPONSE } from "./points.ts";
import type { CallPoint } from "../plan-format.ts";

export interface ArmedFault {
  /** The call that the fault hit, and when the fault ends. Null until the fault has been injected. */
  readonly hit: { readonly call: LiveCall; readonly untilUs: number } | null;
  readonly disarm: () => void;
}

/** Waits for the `nth` call with the given name, and injects the fault into it once. */
export function arm(
  site: Site,
  operation: string,
  { name, nth, isLate }: CallPoint,
  fault: Fault,
): ArmedFault {
  const { effect, hitsAnswer, lastsMs } = FAULTS[fault];
  const earlier: LiveCall[] = [];
  let count = 0;
  let hasMailBegun = false;
  let target: LiveCall | undefined;
  let hit: ArmedFault["hit"] = null;
  const listener: CallListener = (call, isAnswer, message) => {
    if (isOfJournal(call)) return;
    if (target === undefined && !isAnswer) {
      const counts =
        ((isLate && !isOnDisk(call)) || call.activity === operation) && nameOf(site, call, earlier) === name;
      if (counts && count++ === nth) target = call;
      if (call.transaction !== null) earlier.push(call);
    }
    if (target === undefined || hit !== null) return;
    const reply =
      call.connection === target.connection && call.to === target.from ? (call.request.body ?? "") : "";
    const isItsAnswer = isMail(target)
      ? hasMailBegun && reply.startsWith("250")
      : call === target && isAnswer;
    hasMailBegun ||= /^354/m.test(reply);
    if (hitsAnswer ? !isItsAnswer : call !== target) return;
    if ((effect === "repeat" && message?.repeat === undefined) || message === undefined) return;
    const untilUs = site.nowUs() + lastsMs * 1000;
    hit = { call: target, untilUs };
    if (fault === "kill-before") message.lose();
    site.driver.inject(effect, name, {
      machine: name === RESPONSE ? target.to : target.from,
      message,
      untilUs,
      isAtOnce: isOnDisk(target),
    });
  };
  const stops = [site.calls.listen(listener), site.calls.listenToDisks(listener)];
  return {
    get hit() {
      return hit;
    },
    disarm: () => stops.forEach((stop) => stop()),
  };
}
