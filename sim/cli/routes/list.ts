import { type FlagsOf, repeatable, type Route, text, toggle } from "../route.ts";
import { invariantFile } from "./parameters.ts";

export const list = {
  brief: "List the scenario sets and the policies",
  intro: `Lists the scenario sets and how long each takes, the scenarios in your
scenarios/ folder, and the policies. --full describes every scenario, each
policy's guarantees, the fault kinds and the invariants.`,
  outro: "",
  flags: {
    full: toggle("Show details (other flags imply it)"),
    policy: repeatable(text("NAME", "Policy file to add; repeatable")),
    invariant: repeatable(invariantFile, "Invariant file to add"),
  },
} satisfies Route;

export type ListFlags = FlagsOf<typeof list>;
