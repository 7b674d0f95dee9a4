const LOOKED_AT = 500;
const WORDS_MAX = 3;
/** Matches the fields in which JSON messages and log lines usually state their type. */
const NAMING_FIELD = /"(?:type|kind|op|cmd|method|event|msg|message|t)":\s*"([^"]+)/;
const WORD = /^[A-Za-z][A-Za-z_-]{0,23}$/;

/**
 * Summarizes a log line, or a message in an unknown protocol, by its first words without values. Returns ""
 * if it has no words.
 */
export function gistOf(text: string): string {
  const head = text.slice(0, LOOKED_AT);
  const end = head.indexOf("\n");
  const line = end < 0 ? head : head.slice(0, end);
  const named = NAMING_FIELD.exec(line)?.[1];
  if (named !== undefined && WORD.test(named)) return named;
  return (named ?? line.replaceAll(/":\s*"[^"]*"/g, '"'))
    .split(/[\s"{}[\]():,]+/)
    .filter((word) => WORD.test(word))
    .slice(0, WORDS_MAX)
    .join(" ");
}
