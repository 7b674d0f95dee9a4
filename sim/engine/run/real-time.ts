/**
 * The `endedBy` of a timing guarantee that was waived because the machines are real processes, whose speed depends on the
 * computer's load.
 */
export const REAL_TIME = "real-time";
