import { type FlagsOf, repeatable, type Route, text, toggle } from "../route.ts";
import { invariantFile } from "./parameters.ts";

export const list = {
  brief: "List the sets of scenarios, and the policies",
  intro: `Lists the sets of scenarios with the time that each takes, the scenarios of your
folder scenarios/, and the policies. --full describes every scenario, the
promises of each policy, the kinds of fault, and the invariants.`,
  outro: "",
  flags: {
    full: toggle("Describe all; the other flags imply it"),
    policy: repeatable(text("NAME", "Policy file to add; repeatable")),
    invariant: repeatable(invariantFile, "Invariant file to add"),
  },
} satisfies Route;

export type ListFlags = FlagsOf<typeof list>;
