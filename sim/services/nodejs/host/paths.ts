/**
 * Converts between host paths and simulated paths, which are always Linux-style. All of `sim/services` uses
 * simulated paths. Code that only sees programs' paths uses `node:path/posix`. Code that gets paths from the
 * user or from Node uses the same-named functions here, which convert their arguments on Windows.
 */
import { realpathSync } from "node:fs";
import posix from "node:path/posix";
import { fileURLToPath, pathToFileURL } from "node:url";
import { packageFile } from "../../../engine/files/package-files.ts";
import { fromWindows, toWindows } from "./drives.ts";

export const isWindows = process.platform === "win32";

/** The real `process.cwd`, saved before it is replaced for simulated programs. */
const hostFolder = process.cwd.bind(process);

export const simulatedPath = (path: string): string => (isWindows ? fromWindows(path, hostFolder()) : path);

/**
 * Returns the simulator's real working folder, even while `process.cwd` is replaced for a simulated program.
 */
export const commandFolder = (): string => simulatedPath(hostFolder());

/** Converts a simulated path, or a result of `portablePath`, into a path that the host can open. */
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

/** Resolves symbolic links. Throws the same errors as `fs.realpathSync`. */
export function realPath(path: string): string {
  const real = simulatedPath(realpathSync.native(hostPath(path)));
  if (!isWindows) return real;
  // Keep the working folder's path as typed. Its real path on Windows may differ in case, short names or
  // drive letter.
  const home = simulatedPath(realpathSync.native(hostFolder()));
  return isInside(home, real) ? posix.join(commandFolder(), posix.relative(home, real)) : real;
}

/** Converts a file URL with Linux rules on every host. */
export const pathOfUrl = (url: string | URL): string => fileURLToPath(url, { windows: false });
export const urlOfPath = (path: string): string => pathToFileURL(path, { windows: false }).href;

/** @param name a path relative to this package's root */
export const simulatorFile = (name: string): string => simulatedPath(fileURLToPath(packageFile(name)));

/** Whether a file is part of the simulator's own code, such as the server that `cache()` starts. */
export const isOfSimulator = (file: string): boolean =>
  ["bin/", "dist/bundle/"].some((folder) => file.startsWith(simulatorFile(folder)));

const BUNDLE = "/@cache-sim";
const BUNDLE_URL = packageFile("dist/bundle").href;
/**
 * Matches the start of a path, but not the middle, as in `node_modules/@app/db`. A colour code or a JSON
 * escape may precede it.
 */
const PATH_START = String.raw`(?<![\w.~-](?<!\\[nrt]|\[[\d;]*m))`;
const PORTABLE = new RegExp(String.raw`${PATH_START}(?:file://)?/@(?:cache-sim|app(?:-(\d+))?)/`, "g");

/**
 * Returns a path for stack traces that is the same in every checkout. Programs send traces in responses, so
 * their length affects a run. `/@app` is the working folder, `/@app-2` is two levels above it, and
 * `/@cache-sim` is the simulator's code. Programs can open these paths, because some packages locate their
 * caller from a stack frame.
 */
export function portablePath(path: string): string {
  const bundle = simulatorFile("dist/bundle");
  if (isInside(bundle, path)) return BUNDLE + path.slice(bundle.length);
  for (let folder = commandFolder(), up = 0; folder !== "/"; folder = posix.dirname(folder), up++)
    if (isInside(folder, path)) return `/@app${up === 0 ? "" : `-${up}`}${path.slice(folder.length)}`;
  return path;
}

/** Like `portablePath`, for a stack frame in the simulator's own code, which Node loaded by URL. */
export const portableFrame = (frame: string): string => frame.replace(BUNDLE_URL, `file://${BUNDLE}`);

/** Reverses `portablePath`. Other paths are returned unchanged. */
export function fromPortable(path: string): string {
  if (!path.startsWith("/@")) return path;
  const [, name, up = "0", rest = ""] = /^(\/@cache-sim|\/@app)(?:-(\d+))?(\/.*)?$/s.exec(path) ?? [];
  if (name === undefined) return path;
  if (name === BUNDLE) return simulatorFile("dist/bundle") + rest;
  return posix.join(commandFolder(), "../".repeat(Number(up)), ".", rest);
}

/**
 * Rewrites the `/@app` paths in a text as relative to the working folder, so that an editor can open them.
 */
export const withoutPortablePaths = (text: string): string =>
  text.includes("/@")
    ? text.replace(PORTABLE, (found, up = "0") =>
        found.includes(BUNDLE) ? "cache-sim/dist/bundle/" : "../".repeat(Number(up)),
      )
    : text;

/** Makes the paths in a text relative to the working folder, so that output is the same in every checkout. */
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
