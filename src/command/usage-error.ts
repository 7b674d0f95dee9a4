/** An error in the command line or the settings, which the operator must correct. */
export class UsageError extends Error {}
