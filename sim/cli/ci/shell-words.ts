import { UsageError } from "../usage-error.ts";

/**
 * Words for a POSIX shell whose script is a line of YAML. GitHub expands `${{`, GitLab `$[[`, and Kubernetes `$(` and `$$`
 * before the shell sees a quote, so the quotes close after every dollar sign.
 *
 * @throws UsageError for a word that does not fit on a line
 */
export function shellWords(words: readonly string[]): string {
  return words.map(quoted).join(" ");
}

function quoted(word: string): string {
  if (/[\p{Cc}\p{Zl}\p{Zp}\uFEFF\uFFFE\uFFFF]/u.test(word)) {
    throw new UsageError(`${word}: a job cannot name a path with a control character; rename it`);
  }
  if (/^[\w@%+=:,./-]+$/.test(word)) return word;
  return `'${word.replaceAll(/['$]/g, (character) => (character === "'" ? "'\\''" : "$''"))}'`;
}
