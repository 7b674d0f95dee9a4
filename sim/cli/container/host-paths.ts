/** The repository has the same path in the container as on the host, so that printed paths open. `C:\shop` is `/c/shop`. */
import { posix, win32 } from "node:path";
import { UsageError } from "../usage-error.ts";

export interface HostPaths {
  /** @param path absolute */
  readonly inside: (path: string) => string;
  /** @throws UsageError for a path that the container cannot see */
  readonly argumentsInside: (args: readonly string[], cwd: string) => string[];
  /** For a line of output. Undefined if paths are the same. */
  readonly toHost: ((line: string) => string) | undefined;
}

/** Flags whose values are no paths, and may be secret. */
const TEXT_FLAG = /^--(?:account|header|curl|env|build|setup|key|initial)$/;

/** @param root of the repository */
export function hostPaths(root: string, platform: NodeJS.Platform): HostPaths {
  const isWindows = platform === "win32";
  const path = isWindows ? win32 : posix;
  if (isWindows && !/^[a-z]:/i.test(root))
    throw new UsageError(`--container cannot mount ${root}: move the project to a drive with a letter`);
  const slashed = (text: string): string => text.split(path.sep).join("/");
  const top = isWindows ? `/${root.charAt(0).toLowerCase()}${slashed(root.slice(2))}` : root;
  const inside = (file: string): string => posix.join(top, slashed(path.relative(root, file)));

  function valueInside(value: string, cwd: string): string {
    const way = path.relative(root, path.resolve(cwd, value));
    if (value.startsWith("/dev/")) return value;
    if (path.isAbsolute(way) || way.split(path.sep)[0] === "..")
      throw new UsageError(
        `--container: ${value} is outside of ${root}, which is all that the container sees`,
      );
    return path.isAbsolute(value) ? inside(value) : slashed(value);
  }

  return {
    inside,
    argumentsInside: (args, cwd) =>
      args.map((word, at) => {
        // As in `--reports=DIR`, `junit=FILE` and `--release=old=DIR`.
        const [prefix = ""] = /^(?:[\w-]+=)*/.exec(word) ?? [];
        const flag = word.startsWith("--") ? word.split("=")[0] : args[at - 1];
        return TEXT_FLAG.test(flag ?? "") ? word : prefix + valueInside(word.slice(prefix.length), cwd);
      }),
    // Windows opens paths with slashes, and they need no escape in JSON.
    toHost: isWindows
      ? (line) =>
          line
            .replaceAll(`file://${top}/`, () => `file:///${slashed(root)}/`)
            .replaceAll(`${top}/`, () => `${slashed(root)}/`)
      : undefined,
  };
}
