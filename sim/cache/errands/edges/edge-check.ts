import type { Clock } from "@phyxius/clock";
import type { Pick } from "../drawn-messages.ts";
import type { EdgeName } from "../../workload/edge-names.ts";

/** Returns what is wrong, or null. */
export type EdgeCheck = (pick: Pick, clock: Clock) => string | null | Promise<string | null>;

export type EdgeChecks = Readonly<Record<EdgeName, EdgeCheck>>;
