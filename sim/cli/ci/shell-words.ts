import { UsageError } from "../usage-error.ts";

/**
 * Quotes arguments for a POSIX shell command that is embedded in a line of YAML. GitHub expands `${{`, GitLab
 * `$[[`, and Kubernetes `$(` and `$$` before the shell sees any quotes, so the quotes are closed after every
 * dollar sign.
 *
 * @throws UsageError if an argument contains a line break or control character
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
