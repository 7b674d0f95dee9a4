/**
 * Records the results of `cache-sim/assert` calls as journal notes, without affecting the
 * simulation.
 */
import { inspect, types } from "node:util";
import type { Assertion, AssertionKind, AssertionSink, Callee } from "../../contract/program-reports.ts";
import { shortened } from "../../text/shortened.ts";
import type { JournalNote } from "../../world/machines/machine-env.ts";
import { tryOr } from "../../kernel/try-or.ts";
import { placeOfError } from "../../kernel/user-lines.ts";

export const SINK_KEY = Symbol.for("cache-sim.assert");

/**
 * The sinks in use, of which the last one receives the calls. Imports may overlap with each other and a run.
 */
const sinks: AssertionSink[] = [];

/**
 * Sends this thread's `cache-sim/assert` calls to the sink. A fallback gets them only if no other sink is in
 * use.
 * @returns a function that removes the sink
 */
export function useSink(sink: AssertionSink, { isFallback = false } = {}): () => void {
  if (isFallback) sinks.unshift(sink);
  else sinks.push(sink);
  Reflect.set(globalThis, SINK_KEY, sinks.at(-1));
  return () => {
    sinks.splice(sinks.indexOf(sink), 1);
    Reflect.set(globalThis, SINK_KEY, sinks.at(-1));
  };
}

const MESSAGE_LENGTH_MAX = 500;
const DETAILS_LENGTH_MAX = 2000;

export class Reporter implements AssertionSink {
  private readonly journal: (note: JournalNote) => void;
  private readonly reported = new Set<string>();

  constructor(journal: (note: JournalNote) => void) {
    this.journal = journal;
  }

  assert(kind: AssertionKind, condition: unknown, message: unknown, details: unknown, callee: Callee): void {
    if (typeof message !== "string") {
      this.misuse(`${kind}() needs a string as its message, got ${typeof message}`, callee);
    } else if (typeof condition === "function" || types.isPromise(condition)) {
      this.misuse(`${message}: a function or a promise is always true, so pass its result`, callee);
    } else
      this.report(kind, message, statusOf(kind, Boolean(condition)), details, () => this.placeOf(callee));
  }

  fact(name: unknown, value: unknown, callee: Callee): void {
    if (typeof name !== "string") {
      this.misuse(`fact() needs a string as its name, got ${typeof name}`, callee);
      return;
    }
    try {
      this.note("fact", { name, value: JSON.parse(JSON.stringify(value ?? null, toJson)) as unknown });
    } catch (error) {
      this.misuse(`the value of the fact ${name} is not JSON: ${String(error).split("\n")[0]}`, callee);
    }
  }

  /**
   * Records an assertion's result. Repeats of the same result are ignored, so an assertion in a hot loop
   * stays cheap.
   */
  report(
    kind: AssertionKind,
    message: string,
    status: Assertion["status"],
    details?: unknown,
    locate?: () => string | undefined,
  ): void {
    const key = `${kind} ${status} ${message}`;
    if (this.reported.has(key)) return;
    this.reported.add(key);
    const place = status === "failed" ? locate?.() : undefined;
    this.note("assertion", {
      kind,
      message: shortened(message, MESSAGE_LENGTH_MAX),
      status,
      ...(place !== undefined && { place }),
      ...(details !== undefined && { details: describe(details) }),
    } satisfies Assertion);
  }

  /**
   * Reports API misuse as a failed assertion. An exception might be caught, and would make the program differ
   * from production.
   */
  private misuse(problem: string, callee: Callee): void {
    this.report("always", problem, "failed", undefined, () => this.placeOf(callee));
  }

  private placeOf(callee: Callee): string | undefined {
    const trace: { stack?: unknown } = {};
    Error.captureStackTrace(trace, callee);
    return this.placeIn(String(trace.stack));
  }

  protected placeIn(stack: string): string | undefined {
    return placeOfError({ stack });
  }

  private note(type: string, data: object): void {
    this.journal({ type, operation: null, edge: null, data });
  }
}

export function statusOf(kind: AssertionKind, condition: boolean): Assertion["status"] {
  if (kind === "unreachable") return "failed";
  if (kind === "reachable" || condition) return "passed";
  return kind === "always" ? "failed" : "declared";
}

/**
 * Formats details as JSON where possible, because `inspect` prints stack traces, which differ between
 * checkouts.
 */
function describe(details: unknown): string {
  const json = tryOr(() => JSON.stringify(details, toJson), undefined);
  return shortened(json ?? inspect(details, { breakLength: Infinity, compact: true }), DETAILS_LENGTH_MAX);
}

/** Serializes maps, sets and errors, which JSON would otherwise all turn into `{}`. */
function toJson(_key: string, value: unknown): unknown {
  if (types.isMap(value) || types.isSet(value)) return [...value];
  return typeof value === "bigint" || value instanceof Error ? String(value) : value;
}
