/**
 * Assertions in programs, policies and scripts (`cache-sim/assert`): see `docs/simulator/assertions.md`. They
 * never throw, and do nothing in production. This module imports nothing at run time.
 */
import type { AssertionKind, AssertionSink } from "../../engine/contract/program-reports.ts";

const SINK_KEY = Symbol.for("cache-sim.assert");
const fallback = SINK_KEY in globalThis ? undefined : antithesisSink();

/** Looked up at each call, because a policy or a script is loaded once and then takes part in many runs. */
const sink = (): AssertionSink | undefined =>
  (globalThis as { [SINK_KEY]?: AssertionSink })[SINK_KEY] ?? fallback;

/**
 * The run fails if the condition is ever false. The message names the assertion, so put what varies into
 * `details`.
 */
export function always(condition: unknown, message: string, details?: object): void {
  sink()?.assert("always", condition, message, details, always);
}

/** A campaign warns unless the condition is true at least once, in any of its runs. */
export function sometimes(condition: unknown, message: string, details?: object): void {
  sink()?.assert("sometimes", condition, message, details, sometimes);
}

/** A campaign warns unless at least one of its runs reaches this call. */
export function reachable(message: string, details?: object): void {
  sink()?.assert("reachable", true, message, details, reachable);
}

/** The run fails if it reaches this call. */
export function unreachable(message: string, details?: object): void {
  sink()?.assert("unreachable", false, message, details, unreachable);
}

/** Adds a JSON copy of the value to `run.facts`, where invariants compare it across machines and restarts. */
export function fact(name: string, value?: unknown): void {
  sink()?.fact(name, value, fact);
}

/**
 * Inside Antithesis, logs the first true and the first false evaluation of each assertion, in its fallback
 * SDK format.
 */
function antithesisSink(): AssertionSink | undefined {
  const folder = globalThis.process?.env["ANTITHESIS_OUTPUT_DIR"];
  if (folder === undefined || folder === "") return undefined;
  const written = new Set<string>();
  const append = (line: object): boolean => {
    try {
      process.getBuiltinModule("node:fs").appendFileSync(`${folder}/sdk.jsonl`, `${JSON.stringify(line)}\n`);
      return true;
    } catch {
      return false;
    }
  };
  return {
    assert(kind, condition, message, details) {
      const key = `${kind} ${Boolean(condition)} ${message}`;
      if (written.has(key)) return;
      written.add(key);
      const declaration = declarationOf(kind, message);
      const evaluation = { ...declaration, hit: true, condition: Boolean(condition) };
      append({ antithesis_assert: declaration });
      // If the details cannot be serialized as JSON, log the evaluation without them, so that a failure is
      // not lost.
      if (!append({ antithesis_assert: { ...evaluation, details } }))
        append({ antithesis_assert: evaluation });
    },
    fact() {},
  };
}

function declarationOf(kind: AssertionKind, message: string): object {
  return {
    hit: false,
    must_hit: kind !== "unreachable",
    assert_type: kind.endsWith("reachable") ? "reachability" : kind,
    display_type: kind.charAt(0).toUpperCase() + kind.slice(1),
    message,
    condition: false,
    id: message,
    location: { class: "", function: "", file: "", begin_line: 0, begin_column: 0 },
  };
}
