/**
 * CI runners execute commands that they find in the output of a job, and our output quotes users' services.
 * GitHub's runner takes `::` after the indentation of a line, and `##[` anywhere (`ActionCommand.cs` of
 * actions/runner). Azure's agent takes `##vso[` anywhere.
 */

/** The environment variables that identify GitHub Actions and Azure Pipelines. */
export const RUNNER_VARIABLES = ["GITHUB_ACTIONS", "TF_BUILD"] as const;

/** Matches the last character of each command prefix: `::`, `##[` or `##vso[`. */
const PREFIX_END = /(?<=^[\s\u0085]*:):|(?<=##(?:vso)?)\[/gm;
const PREFIX_LENGTH_MAX = 6;

/**
 * Creates a function that escapes CI commands in the chunks of one stream, including commands that span two
 * chunks. It uses JSON escapes, so a JSON document keeps its value.
 */
export function createCommandEscaper(): (piece: string) => string {
  /** The last characters of the unfinished line, which may be the start of a command prefix. */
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
