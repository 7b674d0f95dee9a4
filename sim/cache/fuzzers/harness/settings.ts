/** Settings that many fuzzers share. */
export const KEY = "key";
export const FIVE = ["a", "b", "c", "d", "e"];
/** No value expires while a fuzzer runs. */
export const TTL_MS = 60_000;
/** The call waits for all that the fuzzer holds back. */
export const PATIENT = { deadlineMs: 10_000 };
/** Nodes do not repair each other while a fuzzer runs. */
export const NO_REPAIR = { repairMs: 60_000 };
/** Nor do they check each other's health. */
export const QUIET = { ...NO_REPAIR, healthMs: 60_000 };
/** When room is short, an ended key makes room within this time. */
export const SOON_MS = 4000;

export const keysOf = (count: number): string[] =>
  Array.from({ length: count }, (_, number) => `key ${number}`);
