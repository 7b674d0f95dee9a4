/**
 * Makes sharp use the simulated disk. Its libvips library would open real files by path, so it is given
 * buffers instead.
 */
import { extname } from "node:path/posix";
import { isLikeMachine } from "../host/binaries.ts";
import { fsOf, type ProgramInstance } from "../program-instance.ts";
import { UnsimulatedError } from "../unsimulated-error.ts";

type Options = Readonly<Record<string, unknown>>;
type Callback = (error: unknown, ...results: readonly unknown[]) => void;
type Operation = (options: Options, callback: Callback) => void;

/** sharp's output format for each file extension. */
const FORMATS: Readonly<Record<string, string>> = {
  ".jpg": "jpeg",
  ".jpeg": "jpeg",
  ".png": "png",
  ".webp": "webp",
  ".gif": "gif",
  ".tif": "tiff",
  ".tiff": "tiff",
  ".avif": "heif",
  ".heic": "heif",
  ".heif": "heif",
  ".jp2": "jp2",
  ".jxl": "jxl",
  ".dzi": "dz",
  ".zip": "dz",
  ".v": "v",
};

export const isSharp = (exports: object): boolean => "libvipsVersion" in exports && "pipeline" in exports;

export function useMachineFiles(instance: ProgramInstance, sharp: object): void {
  const files = fsOf(instance);

  /**
   * Replaces each input file path with the file's contents. Recurses because inputs can be nested, as in
   * `composite`.
   */
  function withBytes(value: unknown): unknown {
    if (Array.isArray(value)) return value.map(withBytes);
    if ((value as object | null)?.constructor !== Object) return value;
    const { file, ...rest } = value as Options;
    if (typeof file !== "string")
      return Object.fromEntries(Object.entries(rest).map(([key, each]) => [key, withBytes(each)]));
    if (!files.existsSync(file)) throw new Error(`Input file is missing: ${file}`);
    return { ...rest, buffer: files.readFileSync(file) };
  }

  const reading =
    (operation: Operation): Operation =>
    (options, callback) => {
      let own: Options;
      try {
        own = withBytes(options) as Options;
      } catch (error) {
        process.nextTick(callback, error);
        return;
      }
      operation(own, callback);
    };

  const writing =
    (operation: Operation): Operation =>
    (options, callback) => {
      const { fileOut, formatOut: wanted } = options as {
        readonly fileOut: string;
        readonly formatOut: string;
      };
      if (!fileOut) return operation(options, callback);
      const formatOut = wanted === "input" ? (FORMATS[extname(fileOut).toLowerCase()] ?? wanted) : wanted;
      if (formatOut === "dz" || formatOut === "v")
        instance.refuse(new UnsimulatedError(`sharp's toFile in the format ${formatOut}`, "use toBuffer"));
      return operation({ ...options, fileOut: "", formatOut }, (error, bytes, info) => {
        if (error) callback(error);
        else files.writeFile(fileOut, bytes as Buffer, (problem) => callback(problem, info));
      });
    };

  const { metadata, stats, pipeline } = sharp as Readonly<
    Record<"metadata" | "stats" | "pipeline", Operation>
  >;
  Object.assign(sharp, {
    metadata: reading(metadata),
    stats: reading(stats),
    pipeline: writing(reading(pipeline)),
    // On Linux x86-64, sharp rejects its addon unless this returns true, but addons built for other platforms
    // always return false.
    ...(!isLikeMachine() && { _isUsingX64V2: () => true }),
  });
}
