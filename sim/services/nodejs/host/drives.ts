/**
 * Converts between the paths of Windows and those of a simulated machine. `C:\shop\app.js` is `/shop/app.js` while C: is the drive of
 * the working folder. Windows reads that form too, so it can be given to Node's own functions. Other drives are `/D:/shop` and
 * `/UNC:/server/share`.
 */
const ROOT = /^(?:[a-z]:|\/\/[^/]+\/[^/]+)(?=\/|$)/i;
const OTHER_ROOT = /^\/(?:([A-Z]:)|UNC:(\/[^/]+\/[^/]+))(?=\/|$)/;

/** Also takes off the prefix for long paths. */
const slashed = (path: string): string =>
  path.replaceAll("\\", "/").replace(/^\/\/\?\/(UNC\/)?/, (_, unc?: string) => (unc ? "//" : ""));

const rootOf = (path: string): string => ROOT.exec(slashed(path))?.[0] ?? "";

/** A relative path stays relative, and a converted one as it is. @param cwd as Windows gives it */
export function fromWindows(path: string, cwd: string): string {
  const root = rootOf(path);
  const rest = slashed(path).slice(root.length);
  if (root === "") return rest;
  if (root.toUpperCase() === rootOf(cwd).toUpperCase()) return rest || "/";
  return root.startsWith("//") ? `/UNC:${root.slice(1)}${rest}` : `/${root.toUpperCase()}${rest}`;
}

/** Changes only what begins with a slash. @param cwd as Windows gives it */
export function toWindows(path: string, cwd: string): string {
  if (!path.startsWith("/") || path.startsWith("//")) return path;
  const [written = "", drive, share] = OTHER_ROOT.exec(path) ?? [];
  const root = drive ?? (share === undefined ? rootOf(cwd) : `/${share}`);
  return (root + (path.slice(written.length) || "/")).replaceAll("/", "\\");
}
