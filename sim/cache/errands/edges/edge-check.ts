import type { Clock } from "@phyxius/clock";
import type { Pick } from "../drawn-messages.ts";

/** Returns what is wrong, or null. */
export type EdgeCheck = (pick: Pick, clock: Clock) => string | null | Promise<string | null>;
