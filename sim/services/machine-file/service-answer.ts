/** Converts the value that a client operation returned or threw into a result for the run's history. */
import type { Data } from "../../engine/contract/history.ts";
import type { OperationAnswer } from "../../engine/contract/workload.ts";

/** HTTP statuses from this one up are server errors, which leave the request's outcome unknown. */
const SERVER_ERROR = 500;
const ERROR_LENGTH_MAX = 200;

/**
 * The parts of a `Response` that we use. `instanceof` would not work, since each simulated process has its
 * own `Response` class.
 */
interface Answered {
  readonly status: number;
  readonly headers: { get(name: string): string | null };
  text(): Promise<string>;
}

export async function answerOf(returned: unknown): Promise<OperationAnswer> {
  if (!isResponse(returned)) return { result: "ok", error: null, output: toData(returned) };
  const { status, headers } = returned;
  const text = await returned.text();
  if (status >= SERVER_ERROR) return unknownOutcome(`HTTP ${status} ${withoutTags(text)}`);
  const isJson = /\bjson\b/.test(headers.get("content-type") ?? "") && text !== "";
  const body = isJson ? (JSON.parse(text) as Data) : text;
  return { result: "ok", error: null, output: { status, body } };
}

export function answerOfError(error: unknown): OperationAnswer {
  if (!(error instanceof Error)) return unknownOutcome(String(error));
  const { code } = (error.cause ?? error) as { readonly code?: unknown };
  const text = error.message === "" ? error.name : error.message;
  return unknownOutcome(typeof code === "string" && !text.includes(code) ? `${text}: ${code}` : text);
}

/** Builds the result for an operation that may have taken effect, or may still do so. */
export function unknownOutcome(error: string): OperationAnswer {
  const line = error.replaceAll(/\s+/g, " ").trim();
  return { result: "indeterminate", error: line.slice(0, ERROR_LENGTH_MAX) };
}

/** Strips HTML, because frameworks respond to errors with whole pages. */
function withoutTags(text: string): string {
  return text.replaceAll(/<(head|style|script)\b.*?<\/\1>|<[^>]*>/gs, " ");
}

function isResponse(value: unknown): value is Answered {
  if (typeof value !== "object" || value === null || !("status" in value) || !("text" in value)) return false;
  return typeof value.status === "number" && typeof value.text === "function" && "headers" in value;
}

/** Round-trips the value through JSON, which drops functions and turns dates into strings. */
function toData(value: unknown): Data {
  const text: unknown = JSON.stringify(value);
  return typeof text === "string" ? (JSON.parse(text) as Data) : null;
}
