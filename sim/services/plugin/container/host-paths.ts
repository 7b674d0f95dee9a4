/**
 * Maps host paths into the container. The repository keeps its host path, so that printed paths work on the
 * host. On Windows, `C:\shop` becomes `/c/shop`.
 */
import { posix, win32 } from "node:path";
import { HOST_ROOT_VARIABLE, mountPointOf } from "../../../engine/files/container.ts";
import { UsageError } from "../../../cli/usage-error.ts";

export interface HostPaths {
  readonly inside: (path: string) => string;
  /**
   * Maps the paths in command-line arguments. @throws UsageError for a path that is not visible in the
   * container
   */
  readonly argumentsInside: (args: readonly string[], cwd: string) => string[];
  /** Environment variables, as `NAME=VALUE`, that let the command in the container print host paths. */
  readonly variables: readonly string[];
}

/** Flags whose values are not paths, and may be secret. */
const TEXT_FLAG = /^--(?:account|header|curl|env|build|setup|key|initial|story|column)$/;

/** @param root the repository's root folder */
export function hostPaths(root: string, platform: NodeJS.Platform): HostPaths {
  const isWindows = platform === "win32";
  const path = isWindows ? win32 : posix;
  if (isWindows && !/^[a-z]:/i.test(root))
    throw new UsageError(`--container cannot mount ${root}: move the project to a drive with a letter`);
  const slashed = (text: string): string => text.split(path.sep).join("/");
  const top = isWindows ? mountPointOf(slashed(root)) : root;
  const inside = (file: string): string => posix.join(top, slashed(path.relative(root, file)));

  function valueInside(value: string, cwd: string): string {
    const way = path.relative(root, path.resolve(cwd, value));
    if (value.startsWith("/dev/")) return value;
    if (path.isAbsolute(way) || way.split(path.sep)[0] === "..")
      throw new UsageError(
        `--container: ${value} is outside of ${root}, which is all that the container sees`,
      );
    if (!isWindows || !path.isAbsolute(value)) return slashed(value);
    // Use a relative path, because the argument may be saved in a plan, which must work both in the container
    // and on the host.
    const fromCwd = slashed(path.relative(cwd, path.resolve(cwd, value)));
    return fromCwd.startsWith("../") ? fromCwd : `./${fromCwd}`;
  }

  return {
    inside,
    argumentsInside: (args, cwd) =>
      args.map((word, at) => {
        // Split off any `name=` prefixes before the path, as in `--reports=DIR`, `junit=FILE` and
        // `--release=old=DIR`.
        const [prefix = ""] = /^(?:[\w-]+=)*/.exec(word) ?? [];
        const flag = word.startsWith("--") ? word.split("=")[0] : args[at - 1];
        return TEXT_FLAG.test(flag ?? "") ? word : prefix + valueInside(word.slice(prefix.length), cwd);
      }),
    variables: isWindows ? [`${HOST_ROOT_VARIABLE}=${slashed(root)}`] : [],
  };
}
