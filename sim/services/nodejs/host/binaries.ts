/**
 * Simulated machines report Linux x86-64, so packages request native addons for that platform. This module
 * finds the host's build.
 */
import { basename, dirname, join } from "node:path/posix";
import { inputExists, listInput } from "../files/inputs.ts";

export const MACHINE = { platform: "linux", arch: "x64" } as const;

type Computer = Pick<NodeJS.Process, "platform" | "arch">;

/** Matches the Linux x86-64 target in file names from napi-rs, prebuildify, node-pre-gyp and sharp. */
const TARGET = /linux(?:musl)?([-_])(?:(?:glibc|musl)-)?x64(?:-(?:gnu|glibc|musl))?/g;

export const isLikeMachine = ({ platform, arch }: Computer = process): boolean =>
  platform === MACHINE.platform && arch === MACHINE.arch;

/**
 * Returns the possible host equivalents of a Linux x86-64 specifier or path. Empty if the name needs no
 * change.
 */
export function namesForHost(name: string, { platform, arch }: Computer = process): readonly string[] {
  if (isLikeMachine({ platform, arch })) return [];
  const start = Math.max(name.lastIndexOf("/node_modules/"), 0);
  const [above, inside] = [name.slice(0, start), name.slice(start)];
  if (inside.search(TARGET) < 0) return [];
  if (platform === MACHINE.platform)
    return [above + inside.replace(TARGET, (target) => target.replace(MACHINE.arch, arch))];
  return [arch, `${arch}-msvc`, `unknown-${arch}`, "universal", "x64+arm64"].map(
    (ending) => above + inside.replace(TARGET, `${platform}$1${ending}`),
  );
}

/**
 * Finds the host's addon in a package that bundles all platforms. The file name may differ too, as in
 * `bcrypt.glibc.node`.
 */
export function addonForHost(file: string, computer: Computer = process): string {
  const same = namesForHost(file, computer).find((each) => inputExists(each));
  if (same !== undefined) return same;
  const folder = namesForHost(dirname(file), computer).find((each) => inputExists(each));
  if (folder === undefined) return file;
  const names = listInput(folder).filter((name) => name.endsWith(".node"));
  const wanted = basename(file).replace(/\.(?:glibc|musl)\b/, "");
  return join(folder, names.includes(wanted) ? wanted : (names[0] ?? wanted));
}
