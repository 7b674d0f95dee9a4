/**
 * The border between the paths of this computer and those of simulated machines, which are Linux everywhere. All of `sim/services`
 * works with the latter. Code that only sees paths of programs uses `node:path/posix`. Code that gets paths from the user or from
 * Node uses the functions of the same names here, which convert their arguments. On Linux and macOS they change nothing.
 */
import { realpathSync } from "node:fs";
import posix from "node:path/posix";
import { fileURLToPath, pathToFileURL } from "node:url";
import { packageFile } from "../../../engine/files/package-files.ts";
import { fromWindows, toWindows } from "./drives.ts";

export const isWindows = process.platform === "win32";

/** Taken before it is replaced for programs. */
const hostFolder = process.cwd.bind(process);

export const simulatedPath = (path: string): string => (isWindows ? fromWindows(path, hostFolder()) : path);

/** Where the command was started, also while programs run. */
export const commandFolder = (): string => simulatedPath(hostFolder());

/** For whatever opens a file of this computer. It takes portable paths too. */
export function hostPath(path: string): string {
  const plain = fromPortable(path);
  return isWindows ? toWindows(plain, hostFolder()) : plain;
}

export const basename = (path: string, ending?: string): string =>
  posix.basename(simulatedPath(path), ending);
export const dirname = (path: string): string => posix.dirname(simulatedPath(path));
export const extname = (path: string): string => posix.extname(simulatedPath(path));
export const isAbsolute = (path: string): boolean => posix.isAbsolute(simulatedPath(path));
export const join = (...paths: string[]): string => posix.join(...paths.map(simulatedPath));
export const resolve = (...paths: string[]): string =>
  posix.resolve(...(isWindows ? [process.cwd(), ...paths].map(simulatedPath) : paths));
export const relative = (from: string, to: string): string => posix.relative(resolve(from), resolve(to));

export const isInside = (folder: string, path: string): boolean =>
  path === folder || path.startsWith(folder === "/" ? folder : `${folder}/`);

/** Follows links. @throws as `fs.realpathSync` */
export function realPath(path: string): string {
  const real = simulatedPath(realpathSync.native(hostPath(path)));
  if (!isWindows) return real;
  // Windows keeps the working folder as it was typed: in another case, with short names, or on a substituted drive.
  const home = simulatedPath(realpathSync.native(hostFolder()));
  return isInside(home, real) ? posix.join(commandFolder(), posix.relative(home, real)) : real;
}

/** As on Linux. */
export const pathOfUrl = (url: string | URL): string => fileURLToPath(url, { windows: false });
export const urlOfPath = (path: string): string => pathToFileURL(path, { windows: false }).href;

/** @param name from the folder of this package */
export const simulatorFile = (name: string): string => simulatedPath(fileURLToPath(packageFile(name)));

/** Whether a file that a machine runs is ours, such as the server of `cache()`. */
export const isOfSimulator = (file: string): boolean =>
  ["bin/", "dist/bundle/"].some((folder) => file.startsWith(simulatorFile(folder)));

const BUNDLE = "/@cache-sim";
const BUNDLE_URL = packageFile("dist/bundle").href;
/** Not within another path, such as `node_modules/@app/db`. The code of a colour, or `\n` in JSON, may come before it. */
const PATH_START = String.raw`(?<![\w.~-](?<!\\[nrt]|\[[\d;]*m))`;
const PORTABLE = new RegExp(String.raw`${PATH_START}(?:file://)?/@(?:cache-sim|app(?:-(\d+))?)/`, "g");

/**
 * A path that is the same in every checkout, for stack traces. Programs send these in their answers, so their length is part of a run.
 * `/@app` is the folder of the command, `/@app-2` the one two levels above it, and `/@cache-sim` the simulator's code. Programs can use
 * these paths like links, since some packages find their caller by its frame.
 */
export function portablePath(path: string): string {
  const bundle = simulatorFile("dist/bundle");
  if (isInside(bundle, path)) return BUNDLE + path.slice(bundle.length);
  for (let folder = commandFolder(), up = 0; folder !== "/"; folder = posix.dirname(folder), up++)
    if (isInside(folder, path)) return `/@app${up === 0 ? "" : `-${up}`}${path.slice(folder.length)}`;
  return path;
}

/** The same for a frame of the simulator's own code, which Node has loaded by its URL. */
export const portableFrame = (frame: string): string => frame.replace(BUNDLE_URL, `file://${BUNDLE}`);

/** Leaves other paths as they are. */
export function fromPortable(path: string): string {
  if (!path.startsWith("/@")) return path;
  const [, name, up = "0", rest = ""] = /^(\/@cache-sim|\/@app)(?:-(\d+))?(\/.*)?$/s.exec(path) ?? [];
  if (name === undefined) return path;
  if (name === BUNDLE) return simulatorFile("dist/bundle") + rest;
  return posix.join(commandFolder(), "../".repeat(Number(up)), ".", rest);
}

/** Makes the portable paths in a text relative to the folder of the command, so that an editor opens them. */
export const withoutPortablePaths = (text: string): string =>
  text.includes("/@")
    ? text.replace(PORTABLE, (found, up = "0") =>
        found.includes(BUNDLE) ? "cache-sim/dist/bundle/" : "../".repeat(Number(up)),
      )
    : text;

/** Paths in a text begin where the command was started, so that a run is the same in every checkout. */
export function fromHere(text: string): string {
  const folder = commandFolder();
  if (folder === "/") return withoutPortablePaths(text);
  let plain = withoutPortablePaths(text);
  const spellings = plain.includes("file:") ? [urlOfPath(folder).slice("file://".length), folder] : [folder];
  for (const each of spellings.filter((spelling) => plain.includes(spelling))) {
    const whole = new RegExp(`${PATH_START}${each.replaceAll(/\W/g, "\\$&")}(?:(/)|(?![\\w~-]|\\.\\w))`, "g");
    plain = plain.replace(whole, (_, slash?: string) => (slash === undefined ? "." : ""));
  }
  return plain;
}
