import { subjectBaseName } from "./subject-text.ts";

/** The first name of each subject that was renamed. Files, commands and programs may use either name. */
const FIRST_NAMES: ReadonlyMap<string, string> = new Map([["naive", "seed"]]);

/**
 * A subject's text with the first name of the subject. Compare subjects by it: it is the same for all names,
 * and whatever was computed from it earlier, such as the ids of findings, stays the same.
 */
export function subjectIdentity(subject: string): string {
  const name = subjectBaseName(subject);
  return (FIRST_NAMES.get(name) ?? name) + subject.slice(name.length);
}

export function isSameSubject(a: string, b: string): boolean {
  return subjectIdentity(a) === subjectIdentity(b);
}

/** Each subject once, by its present name, for lists to choose from. */
export function presentSubjects<Subject extends { readonly name: string }>(subjects: readonly Subject[]): Subject[] {
  const former = new Set(subjects.map(({ name }) => FIRST_NAMES.get(name)));
  return subjects.filter(({ name }) => !former.has(name));
}
