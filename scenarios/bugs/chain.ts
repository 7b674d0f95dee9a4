import type { Bug } from "../../sim/cache/bugs/bug.ts";
import { emptyTailServes } from "./empty-tail-serves.ts";
import { headAcknowledges } from "./head-acknowledges.ts";
import { passesOnBeforeDisk } from "./passes-on-before-disk.ts";

/** Each of these defects breaks one safety rule of `chain`. */
export const chainBugs: readonly Bug[] = [
  {
    id: 72,
    name: "head-acknowledges",
    defect: "The head of a chain acknowledges a write before the tail has it.",
    schedule: "A read reaches the tail before an acknowledged write does.",
    scenario: "hot-key",
    expected: ["linearizable", "no-contradiction"],
    ...headAcknowledges,
  },
  {
    id: 73,
    name: "passes-on-before-disk",
    defect: "A replica passes a write down the chain before it is on its disk.",
    schedule: "The replicas lose power right after a write is acknowledged.",
    scenario: "protocol-crashes",
    expected: ["linearizable", "no-contradiction"],
    ...passesOnBeforeDisk,
  },
  {
    id: 74,
    name: "empty-tail-serves",
    defect: "A replica that restarted without its data takes its place in the chain before it has caught up.",
    schedule: "A read reaches the tail right after its restart.",
    scenario: "forgetful-restarts",
    expected: ["linearizable", "no-contradiction"],
    ...emptyTailServes,
  },
];
