import { createHash } from "node:crypto";
import { gunzipSync } from "node:zlib";
import { z } from "zod";
import { decodeText, isGzip, TextError } from "@phyxius/text";
import type { TraceEvent } from "../kernel/trace-sink.ts";
import type { KnownNames } from "../plan/load/load-names.ts";
import { loadPlan } from "../plan/load/load-plan.ts";
import { failed, type Loaded, shown } from "../plan/load/load-problem.ts";
import type { FileKind } from "../plan/load/load-text.ts";
import type { Plan } from "../contract/plan.ts";
import { readBytes } from "../plan/load/load-file.ts";
import { valueAt } from "../plan/load/load-issues.ts";
import { tryJson } from "../text/try-json.ts";
import { TRACE_FORMAT, TRACE_VERSION } from "./trace-format.ts";

const traceFile: FileKind = {
  what: "a trace",
  bytesMax: 134_217_728,
  hint: "`cache-sim replay FILE --trace FILE.jsonl.gz` writes one",
};

/** The size limit of an uncompressed trace. A million events take about 300 MB. */
const TEXT_BYTES_MAX = 500_000_000;

/** A complete trace whose hash was correct. */
export interface LoadedTrace {
  readonly plan: Plan;
  readonly traceHash: string;
  /** The version of cache-sim that wrote the trace. `node` is the version of Node.js. */
  readonly code: string;
  readonly node: string;
  readonly events: readonly TraceEvent[];
}

const headerSchema = z.object({
  code: z.string().max(100),
  node: z.string().max(100),
  eventCount: z.number().int().min(0),
  traceHash: z.string().regex(/^[0-9a-f]{64}$/),
  linesHash: z.string().optional(),
});

const eventSchema = z.strictObject({
  index: z.number().int().min(0),
  timeUs: z.number().min(0),
  machine: z.string().nullable(),
  kind: z.string(),
  cause: z.number().int().min(-1),
  activity: z.string(),
  data: z.unknown(),
});

const WRITE_AGAIN = "write it again with `cache-sim replay PLAN --trace FILE.jsonl.gz`";
const CUT_OFF = `it was cut off: copy it again, or ${WRITE_AGAIN}`;

/**
 * Reads a trace from the bytes of its file, packed with gzip or plain. Returns the trace, or what is wrong
 * with it. Pure.
 *
 * @param file the name for messages
 */
export function loadTrace(bytes: Uint8Array, file: string, known: KnownNames): Loaded<LoadedTrace> {
  const text = unpack(bytes);
  if ("problem" in text) return failedFile(file, text.problem);
  const headerEnd = text.value.indexOf("\n");
  const header = tryJson(headerEnd < 0 ? text.value : text.value.slice(0, headerEnd));
  const foreign = foreignProblem(header);
  if (foreign !== null) return failedFile(file, foreign, 1);
  if (headerEnd < 0) return failedFile(file, CUT_OFF, 1);
  const parsed = headerSchema.safeParse(header);
  if (!parsed.success) return failedFile(file, `the header is damaged: ${WRITE_AGAIN}`, 1);
  const { plan: given } = header as { readonly plan?: unknown };
  const plan = loadPlan(JSON.stringify(given ?? null, null, 1), `${file} (plan in the header)`, known);
  if (!plan.ok) return plan;

  const { eventCount, traceHash, linesHash = traceHash, code, node } = parsed.data;
  // Tolerate empty lines and a missing final newline, which editors may introduce.
  const lines = text.value
    .slice(headerEnd + 1)
    .split("\n")
    .map((line) => line.trimEnd())
    .filter((line) => line !== "");
  const isSame = hashOf(lines) === linesHash;
  const wholeCount = lines.length - (isSame || text.value.endsWith("\n") ? 0 : 1);
  if (wholeCount < eventCount) {
    return failedFile(file, `${wholeCount} of ${eventCount} events are there; ${CUT_OFF}`);
  }
  if (!isSame) {
    return failedFile(
      file,
      `the trace's events do not match the hash in its header, so it was changed after it was written: ${WRITE_AGAIN}; ` +
        "to try a change, edit the plan and not the trace",
    );
  }
  const events: TraceEvent[] = [];
  for (const [place, line] of lines.entries()) {
    const event = eventSchema.safeParse(tryJson(line));
    if (!event.success || event.data.index !== place || event.data.cause >= place) {
      return failedFile(file, `expected event ${place} of the trace: ${WRITE_AGAIN}`, place + 2);
    }
    events.push(event.data);
  }
  return { ok: true, value: { plan: plan.value, traceHash, code, node, events } };
}

function hashOf(lines: readonly string[]): string {
  const hash = createHash("sha256");
  for (const line of lines) hash.update(line).update("\n");
  return hash.digest("hex");
}

function unpack(bytes: Uint8Array): { readonly value: string } | { readonly problem: string } {
  if (bytes.length === 0) return { problem: `the file is empty: expected a trace; ${traceFile.hint}` };
  try {
    const plain = isGzip(bytes) ? gunzipSync(bytes, { maxOutputLength: TEXT_BYTES_MAX }) : bytes;
    if (plain.length > TEXT_BYTES_MAX) return { problem: TOO_LARGE };
    return { value: decodeText(plain) };
  } catch (error) {
    if (error instanceof TextError) {
      return { problem: `not a trace (${error.message}): expected lines of JSON; ${traceFile.hint}` };
    }
    const { code } = error as NodeJS.ErrnoException;
    if (code === "Z_BUF_ERROR") return { problem: `the file ends in the middle of a trace; ${CUT_OFF}` };
    if (code === "ERR_BUFFER_TOO_LARGE") return { problem: TOO_LARGE };
    return { problem: `damaged (gzip cannot unpack it): copy it again, or ${WRITE_AGAIN}` };
  }
}

const TOO_LARGE = `larger than ${TEXT_BYTES_MAX / 1_000_000} MB unpacked, the most that a trace may have`;

function foreignProblem(header: unknown): string | null {
  const [format, version] = [valueAt(header, ["format"]), valueAt(header, ["version"])];
  if (format !== TRACE_FORMAT) {
    const got = format === undefined ? "no format" : `format ${shown(format)}`;
    return `expected a header with format "${TRACE_FORMAT}", got ${got}: this is not a trace; ${traceFile.hint}`;
  }
  if (version === TRACE_VERSION) return null;
  if (version === String(TRACE_VERSION)) {
    return `expected version ${TRACE_VERSION}, got ${shown(version)}: write numbers without quotes`;
  }
  const isNewer = typeof version === "number" && version > TRACE_VERSION;
  const advice = isNewer ? "it was written by a newer cache-sim: update this one" : WRITE_AGAIN;
  return `expected version ${TRACE_VERSION}, got ${shown(version)}: ${advice}`;
}

function failedFile(file: string, message: string, line: number | null = null): Loaded<never> {
  const position = line === null ? null : { line, column: 1 };
  return failed([{ file, position, path: "", message }]);
}

/** Reads, unpacks and checks a trace file. */
export function readTrace(file: string, known: KnownNames): Loaded<LoadedTrace> {
  const bytes = readBytes(file, traceFile);
  return bytes.ok ? loadTrace(bytes.value, file, known) : bytes;
}

/** Whether a file is a trace, by its name or its first bytes. */
export function looksLikeTrace(file: string): boolean {
  if (/\.jsonl(\.gz)?$/i.test(file)) return true;
  const bytes = readBytes(file, traceFile);
  return bytes.ok && isGzip(bytes.value);
}
