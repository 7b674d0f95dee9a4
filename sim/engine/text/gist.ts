const LOOKED_AT = 500;
const WORDS_MAX = 3;
/** The fields in which JSON messages and loggers usually say what they are. */
const NAMING_FIELD = /"(?:type|kind|op|cmd|method|event|msg|message|t)":\s*"([^"]+)/;
const WORD = /^[A-Za-z][A-Za-z_-]{0,23}$/;

/** Names the kind of a log line, or of a message in an unknown protocol: its first words, without values. Empty if it has none. */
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
