/**
 * A policy of the user: a module whose path is the name of the policy. The module is loaded before a run and
 * by every worker. A relative path starts from the folder in which the command was started.
 */

/** Whether the name of a policy is a path. */
export function isSubjectFile(policy: string): boolean {
  return /[/\\]/.test(policy) || /\.[cm]?[jt]s(?:#[^/\\]*)?$/.test(policy);
}

/**
 * The path of a policy that is a file. For a variant of a system, `FILE#VARIANT`, this is the part before the
 * `#`.
 */
export function systemFileOf(policy: string): string {
  return policy.replace(/#[^#/\\]*$/, "");
}

/**
 * A policy file that cannot be used. The message is one line with the file, the line if known, and what to
 * do.
 */
export class SubjectFileError extends Error {
  /** Programs of users may compare this name. */
  override readonly name = "PolicyFileError";
}
