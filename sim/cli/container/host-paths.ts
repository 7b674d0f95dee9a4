/** The repository has the same path in the container as on the host, so that printed paths open. `C:\shop` is `/c/shop`. */
import { posix, win32 } from "node:path";
import { HOST_ROOT_VARIABLE, mountPointOf } from "../../engine/files/container.ts";
import { UsageError } from "../usage-error.ts";

export interface HostPaths {
  /** @param path absolute */
  readonly inside: (path: string) => string;
  /** @throws UsageError for a path that the container cannot see */
  readonly argumentsInside: (args: readonly string[], cwd: string) => string[];
  /** As `NAME=VALUE`: what the command in the container needs to print the host's paths. */
  readonly variables: readonly string[];
}

/** Flags whose values are no paths, and may be secret. */
const TEXT_FLAG = /^--(?:account|header|curl|env|build|setup|key|initial|story|column)$/;

/** @param root of the repository */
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
    // A plan may keep an argument, and only a relative path is right on both sides.
    const fromCwd = slashed(path.relative(cwd, path.resolve(cwd, value)));
    return fromCwd.startsWith("../") ? fromCwd : `./${fromCwd}`;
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
    variables: isWindows ? [`${HOST_ROOT_VARIABLE}=${slashed(root)}`] : [],
  };
}
