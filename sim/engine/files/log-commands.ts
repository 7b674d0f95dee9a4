/**
 * CI runners execute commands that they find in the output of a job, and our output quotes users' services. GitHub's runner takes `::`
 * after the indentation of a line, and `##[` anywhere (`ActionCommand.cs` of actions/runner). Azure's agent takes `##vso[` anywhere.
 */

/** The variables by which these runners make themselves known. */
export const RUNNER_VARIABLES = ["GITHUB_ACTIONS", "TF_BUILD"] as const;

/** The last character of each prefix. */
const PREFIX_END = /(?<=^[\s\u0085]*:):|(?<=##(?:vso)?)\[/gm;
/** No prefix is longer. */
const PREFIX_LENGTH_MAX = 6;

/**
 * Makes a function that disarms the commands in the pieces of one stream, also those that span two pieces. The escapes are JSON's, so
 * a document keeps its value.
 */
export function createCommandEscaper(): (piece: string) => string {
  /** The end of the unfinished line. */
  let open = "";
  return (piece) => {
    const text = open + piece;
    const escaped = text.replaceAll(PREFIX_END, (end, at: number) =>
      at < open.length ? end : `\\u00${end.charCodeAt(0).toString(16)}`,
    );
    const shown = escaped.slice(open.length);
    const line = text.slice(Math.max(text.lastIndexOf("\n"), text.lastIndexOf("\r")) + 1);
    open = line.trimStart().slice(-PREFIX_LENGTH_MAX);
    return shown;
  };
}
