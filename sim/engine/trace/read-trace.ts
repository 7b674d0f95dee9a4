import { isGzip } from "@phyxius/text";
import { readBytes } from "../plan/load/load-file.ts";
import type { KnownNames } from "../plan/load/load-names.ts";
import type { Loaded } from "../plan/load/load-problem.ts";
import { loadTrace, type LoadedTrace, traceFile } from "./load-trace.ts";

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
