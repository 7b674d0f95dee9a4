/**
 * A policy or system of the user: a module whose path is the name of the subject. The module is loaded before
 * a run and by every worker. A relative path starts from the folder in which the command was started.
 */

/** Whether the name of a policy or system is a file path. */
export function isSubjectFile(subject: string): boolean {
  return /[/\\]/.test(subject) || /\.[cm]?[jt]s(?:#[^/\\]*)?$/.test(subject);
}

/**
 * The file path in the name of a user's policy or system. For a variant of a system, `FILE#VARIANT`, this is
 * the part before the `#`.
 */
export function systemFileOf(subject: string): string {
  return subject.replace(/#[^#/\\]*$/, "");
}

/**
 * Thrown if a policy or system file cannot be used. The message is one line with the file, the line if known,
 * and what to do.
 */
export class SubjectFileError extends Error {
  /** The error keeps its old name, because users' programs may compare it. */
  override readonly name = "PolicyFileError";
}
