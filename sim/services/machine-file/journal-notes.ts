/**
 * Turns programs' output, reports and exits into run journal entries, readable sentences, and step names that
 * faults can target.
 */
import { inspect, stripVTControlCharacters } from "node:util";
import type { Assertion, Fact, LogLine } from "../../engine/contract/program-reports.ts";
import type { SystemEvent } from "../../engine/contract/system.ts";
import { gistOf } from "../calls/gist.ts";
import type { Secrets } from "../../engine/text/secrets.ts";
import type { JournalNote, MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { fromHere, portablePath } from "../nodejs/host/paths.ts";
import type { Ending } from "../nodejs/process/ending.ts";
import { ownPlace } from "../nodejs/program/places.ts";
import { reportText } from "../../engine/run/assertions/user-code.ts";

export function note(machine: MachineEnv, type: string, data: object, survived?: string): void {
  machine.journal({ type, operation: null, edge: null, data, survived });
}

/** Records a program's exit in the run journal. Returns the text of the uncaught error, if there was one. */
export function noteEnd(env: MachineEnv, { code, signal, error }: Ending): string | undefined {
  const thrown = error === undefined ? undefined : fromHere(errorText(error));
  // Crashing is the safe response to a failed fsync, since a retry may succeed without the data. Do not
  // report it as an error.
  const { code: problem, syscall } = Object(error) as NodeJS.ErrnoException;
  const isFailStop = problem === "EIO" && syscall === "fsync" && env.disk.files.isStrict;
  note(
    env,
    "ended",
    { ...(code !== null && { code }), ...(signal !== null && { signal }) },
    isFailStop ? undefined : thrown,
  );
  return thrown;
}

/**
 * Formats an error as its message and the first stack frame in the user's code. Node and simulator frames
 * would not help.
 */
function errorText(error: unknown): string {
  if (typeof error !== "object" || error === null) return String(error);
  if (!(error instanceof Error)) return inspect(error, { breakLength: Infinity });
  const stack = error.stack ?? `${error.name}: ${error.message}`;
  const [message = ""] = stack.split(/\n\s+at /);
  const text = message.replaceAll(/\s+/g, " ") + causeOf(error);
  const place = ownPlace(stack);
  return place === undefined || text.includes(place) ? text : `${text} at ${portablePath(place)}`;
}

/** Formats the error's cause, because the message of a `fetch` error says only that the request failed. */
function causeOf(error: Error): string {
  // If every address of a host refuses the connection, Node throws an `AggregateError` with an empty message.
  const cause: unknown = error.cause ?? (error instanceof AggregateError ? error.errors[0] : undefined);
  if (!(cause instanceof Error)) return "";
  const { message, code = cause.name } = cause as NodeJS.ErrnoException;
  return `: ${message === "" ? code : message}`;
}

interface Noted {
  readonly type: string;
  readonly text?: string;
  readonly code?: number;
  readonly signal?: string;
}

export function describeNote({ kind, data }: SystemEvent): string | null {
  if (kind !== "journal") return null;
  const { type, text = "", code, signal } = data as Noted;
  if (type === "ended") return `ends ${signal === undefined ? `with code ${code}` : `by ${signal}`}`;
  return reportText(type, data) ?? `prints "${stripVTControlCharacters(text).split("\n")[0]}"`;
}

/** Returns the step name that a fault uses to target a fact, an assertion or a log line. */
export function notedStep({ type, data }: JournalNote, secrets: Secrets): string | undefined {
  if (type === "fact") return `fact ${(data as Fact).name}`;
  if (type === "assertion") return `assertion ${(data as Assertion).message}`;
  if (type !== "stdout" && type !== "stderr") return undefined;
  return `log ${secrets.hide(gistOf(stripVTControlCharacters((data as LogLine).text)))}`.trim();
}
