/**
 * This and the next constants name the environment variables that a command run with `--container` passes to
 * its process inside the container.
 */

export const CONTAINER_VARIABLE = "CACHE_SIM_CONTAINER";

/** The arguments as JSON. They may hold passwords, so they are not on the command line of Docker. */
export const ARGUMENTS_VARIABLE = "CACHE_SIM_ARGUMENTS";

/**
 * Set on Windows only: the repository on the host, as `C:/shop`. Elsewhere it has the same path in the
 * container.
 */
export const HOST_ROOT_VARIABLE = "CACHE_SIM_HOST_ROOT";

/** Maps a Windows path to its mount point in the container: `C:/shop` becomes `/c/shop`. */
export const mountPointOf = (hostRoot: string): string =>
  `/${hostRoot.charAt(0).toLowerCase()}${hostRoot.slice(2)}`;

/** Matches an HTML entity or a percent-encoded character in a path. */
const ESCAPED = "&#?\\w+;|(?:%[0-9A-F]{2})+";

/**
 * Rewrites container paths in a report or a message to Windows host paths. It uses forward slashes, which
 * Windows accepts and no format needs to escape. Do not use it for plans and traces, which only the container
 * reads.
 */
export function withHostPaths(text: string): string {
  const root = process.env[HOST_ROOT_VARIABLE];
  if (root === undefined) return text;
  const drive = mountPointOf(root).slice(0, 2);
  const folders = root
    .slice(2)
    .replaceAll(/[^\w/]/gu, (sign) => `(?:\\u{${sign.codePointAt(0)?.toString(16)}}|${ESCAPED})`);
  // In JSON, a path may follow an escaped line break.
  const start = "(?<=^|[^\\w.-]|\\\\[nt])";
  const pattern = new RegExp(`(file://)?${start}${drive}(?=${folders}(?![\\w-]))`, "gu");
  return text.replaceAll(
    pattern,
    (_, url?: string) => (url === undefined ? "" : `${url}/`) + root.slice(0, 2),
  );
}

/** The `--container` flag, if a printed command needs it to work on the host. */
export const containerFlag = (): string[] => (CONTAINER_VARIABLE in process.env ? ["--container"] : []);
