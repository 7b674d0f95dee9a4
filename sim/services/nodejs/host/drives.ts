/**
 * Converts between Windows paths and simulated Linux paths. If the working folder is on C:, `C:\shop\app.js`
 * becomes `/shop/app.js`. Windows accepts that form too, so it can be passed to Node's functions. Other
 * drives become `/D:/shop` and `/UNC:/server/share`.
 */
const ROOT = /^(?:[a-z]:|\/\/[^/]+\/[^/]+)(?=\/|$)/i;
const OTHER_ROOT = /^\/(?:([A-Z]:)|UNC:(\/[^/]+\/[^/]+))(?=\/|$)/;

/** Converts backslashes to slashes, and removes the Windows long-path prefix. */
const slashed = (path: string): string =>
  path.replaceAll("\\", "/").replace(/^\/\/\?\/(UNC\/)?/, (_, unc?: string) => (unc ? "//" : ""));

const rootOf = (path: string): string => ROOT.exec(slashed(path))?.[0] ?? "";

/** Relative paths stay relative, and converted paths are unchanged. `cwd` is in Windows form. */
export function fromWindows(path: string, cwd: string): string {
  const root = rootOf(path);
  const rest = slashed(path).slice(root.length);
  if (root === "") return rest;
  if (root.toUpperCase() === rootOf(cwd).toUpperCase()) return rest || "/";
  return root.startsWith("//") ? `/UNC:${root.slice(1)}${rest}` : `/${root.toUpperCase()}${rest}`;
}

/** Converts a path that starts with a single slash, and leaves others unchanged. `cwd` is in Windows form. */
export function toWindows(path: string, cwd: string): string {
  if (!path.startsWith("/") || path.startsWith("//")) return path;
  const [written = "", drive, share] = OTHER_ROOT.exec(path) ?? [];
  const root = drive ?? (share === undefined ? rootOf(cwd) : `/${share}`);
  return (root + (path.slice(written.length) || "/")).replaceAll("/", "\\");
}
