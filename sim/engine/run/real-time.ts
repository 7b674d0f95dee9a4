/**
 * The value of a violation's `endedBy` field if a timing guarantee was waived because the machines are real
 * processes, whose speed depends on the computer's load.
 */
export const REAL_TIME = "real-time";
