/** A simple case: one fault that hits one role at one moment. The field `case` of a `term` fault holds it. */
import { z } from "zod";

/** Each list has its likeliest causes of bugs first. The values are the phrases of a case's name. */
const ROLES = { leader: "the leader", follower: "a follower", restarted: "a restarted node" };
const MOMENTS = {
  acknowledged: "just after an acknowledgement",
  writing: "during a write",
  idle: "while idle",
  handover: "while it lags behind a busy follower",
  "late-leader": "as a leader's old messages arrive",
  "late-follower": "as a follower's old messages arrive",
};
const FAULTS = {
  isolated: "is cut off",
  "clock-back": "has its clock set back",
  crash: "stays down",
  pause: "is paused",
  "clock-forward": "has its clock set forward",
  restart: "restarts at once",
  deaf: "cannot receive",
  mute: "cannot send",
  "disk-loss": "loses its disk",
  "clock-slow": "has a slow clock",
  "clock-fast": "has a fast clock",
};

const namesIn = <Name extends string>(phrases: Record<Name, string>): Name[] =>
  Object.keys(phrases) as Name[];

export const simpleCaseSchema = z.strictObject({
  role: z.enum(namesIn(ROLES)),
  fault: z.enum(namesIn(FAULTS)),
  moment: z.enum(namesIn(MOMENTS)),
  /** Each kind of message that was not sent before the fault is lost once on each link. */
  loses: z.boolean().optional(),
});

export type SimpleCase = z.infer<typeof simpleCaseSchema>;

/** Before every other moment, the followers get all the load and some messages are delayed. */
export const PLAIN_MOMENTS: readonly SimpleCase["moment"][] = ["acknowledged", "writing", "idle"];

export function caseName({ role, fault, moment, loses }: SimpleCase): string {
  const when = loses === true ? "and messages are lost" : MOMENTS[moment];
  return `${ROLES[role]} ${FAULTS[fault]} ${when}`;
}
