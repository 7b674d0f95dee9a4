import type { Clock } from "@phyxius/clock";
import type { RandomInt } from "./random.ts";

/** A randomized test. It opens what it needs, and returns what is wrong, or null. The clock stands still. */
export type Fuzzer = (pick: RandomInt, clock: Clock) => string | null | Promise<string | null>;
