/**
 * Parses a script's optional shebang line, which names its language and flags, as in `#!lua flags=no-writes`.
 */
import { Failure } from "../protocol/reply.ts";
import { bytesOf, type Text, textOf } from "../text.ts";

/** Whether the script declares itself read-only or may write. Null if it has no shebang line. */
export type ScriptAccess = "reads" | "writes" | null;

const LINE_FEED = 10;
/**
 * The accepted flags. Only `no-writes` has an effect, because the others permit things that are always
 * allowed here.
 */
const FLAGS: ReadonlySet<string> = new Set([
  "no-writes",
  "allow-oom",
  "allow-stale",
  "no-cluster",
  "allow-cross-slot-keys",
]);

/**
 * @returns the declared access, and the script with its shebang line left blank
 * @throws Failure if the shebang is invalid
 */
export function readShebang(source: Text): { readonly body: Text; readonly access: ScriptAccess } {
  const bytes = bytesOf(source);
  if (bytes.toString("latin1", 0, 2) !== "#!") return { body: source, access: null };
  const end = bytes.indexOf(LINE_FEED);
  if (end < 0) throw new Failure("ERR Invalid script shebang");
  const [language, ...options] = bytes.toString("latin1", 0, end).trimEnd().split(/ +/);
  if (language !== "#!lua") {
    throw new Failure(`ERR Unexpected engine in script shebang: ${language}`);
  }
  const flags = options.flatMap((option) => {
    if (!option.startsWith("flags=")) throw new Failure(`ERR Unknown lua shebang option: ${option}`);
    const flags = option.slice("flags=".length);
    return flags === "" ? [] : flags.split(",");
  });
  const unknown = flags.find((flag) => !FLAGS.has(flag));
  if (unknown !== undefined) throw new Failure(`ERR Unexpected flag in script shebang: ${unknown}`);
  return { body: textOf(bytes.subarray(end)), access: flags.includes("no-writes") ? "reads" : "writes" };
}
