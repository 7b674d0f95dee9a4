/**
 * Parses a program's `NODE_OPTIONS`. Each option is applied, ignored as irrelevant to a simulation, or
 * rejected.
 */
import { UnsimulatedError } from "../unsimulated-error.ts";
import { REJECTION_MODES, type RejectionMode } from "../process/program-process.ts";

export class NodeOptions {
  readonly require: string[] = [];
  readonly import: string[] = [];
  readonly loader: string[] = [];
  readonly conditions: string[] = [];
  /** The properties of `process` to set to true, such as `noDeprecation`. */
  readonly flags: string[] = [];
  unhandledRejections: RejectionMode = "throw";
}

const LISTS: Readonly<Record<string, "require" | "import" | "loader" | "conditions">> = {
  "-r": "require",
  "--require": "require",
  "--import": "import",
  "--loader": "loader",
  "--experimental-loader": "loader",
  "-C": "conditions",
  "--conditions": "conditions",
};

const FLAGS: Readonly<Record<string, string>> = {
  "--no-deprecation": "noDeprecation",
  "--throw-deprecation": "throwDeprecation",
  "--trace-deprecation": "traceDeprecation",
  "--trace-warnings": "traceProcessWarnings",
  "--no-warnings": "noProcessWarnings",
};

/** Prefixes of the options that are ignored: heap sizes, diagnostics, and features that are always on. */
const WITHOUT_BEARING =
  `--max-old-space-size --max-semi-space-size --heap --inspect --report- --trace- --diagnostic-dir --cpu-prof
  --perf- --enable-source-maps --disable-warning --pending-deprecation --experimental-strip-types --experimental-transform-types
  --experimental-require-module --experimental-detect-module --experimental-specifier-resolution --experimental-json-modules
  --experimental-modules --experimental-fetch --dns-result-order --use-openssl-ca --use-bundled-ca
  --use-system-ca`.split(/\s+/);

function refuse(word: string, advice: string): void {
  throw new UnsimulatedError(`${word} in NODE_OPTIONS`, advice);
}

/** @param onUnknown called for an unsupported option. The default throws UnsimulatedError. */
export function parseNodeOptions(
  text = "",
  execArgv: readonly string[] = [],
  onUnknown = refuse,
): NodeOptions {
  const options = new NodeOptions();
  const words = (text.match(/(?:"(?:\\.|[^"\\])*"|\S)+/g) ?? []).map((word) =>
    word.replaceAll(/\\(.)|"/g, "$1"),
  );
  words.push(...execArgv);
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const [written = "", ...rest] = word.split("=");
    const name = written.replaceAll("_", "-");
    const value =
      rest.length > 0 ? rest.join("=") : words[0]?.startsWith("-") === false ? words.shift() : undefined;
    const [list, flag] = name.startsWith("-") ? [LISTS[name], FLAGS[name]] : [];
    const mode = REJECTION_MODES.find((each) => name === "--unhandled-rejections" && each === value);
    if (mode !== undefined) options.unhandledRejections = mode;
    else if (list !== undefined && value !== undefined) options[list].push(value);
    else if (flag !== undefined) options.flags.push(flag);
    else if (!WITHOUT_BEARING.some((start) => `${name}=${value}`.startsWith(start)))
      onUnknown(word, list === undefined ? "leave it out of the machine's env" : "give it a value");
  }
  return options;
}
