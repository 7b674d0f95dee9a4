import { type FlagsOf, repeatable, type Route, text } from "../route.ts";
import { invariantFile } from "./parameters.ts";

export const list = {
  brief: "List scenarios, policies, faults and invariants",
  intro: `Lists the scenarios (of cache-sim and of your folder scenarios/), the policies
and their promises, the kinds of fault, and the invariants.`,
  outro: "",
  flags: {
    policy: repeatable(text("NAME", "Policy file to add; repeatable")),
    invariant: repeatable(invariantFile, "Invariant file to add"),
  },
} satisfies Route;

export type ListFlags = FlagsOf<typeof list>;
