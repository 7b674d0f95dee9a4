/** A request and its response, as seen by the client. */
import { isErrorBody } from "../../calls/error-body.ts";
import type { FailedField } from "../../calls/procedure-calls.ts";
import { fieldsOf, textOf } from "./json.ts";
import type { Input, Route } from "./routes.ts";

export interface Exchange {
  /** The id of the operation that sent the request. */
  readonly operation: string;
  readonly route: Route;
  /** The input as sent, with this run's real ids filled in. */
  readonly input: Input;
  readonly path: string;
  readonly startMs: number;
  /** When the request finished. `Infinity` if it may still take effect: after no response, a 5xx or a 202. */
  endMs: number;
  /** The HTTP status, or 0 if there was no response. */
  status: number;
  /** The response body, or the error if there was no response. */
  body: unknown;
  failedFields?: readonly FailedField[];
  location?: string | undefined;
  etag?: string | undefined;
  /** Describes how the response body violates its schema, if it does. */
  mismatch?: string | undefined;
  /** The id of the resource that the request created, and the request that reads it back. */
  created?: { readonly id: string; readonly read: Input; readonly path: string } | undefined;
}

export type Created = Exchange & { readonly created: NonNullable<Exchange["created"]> };

/** Whether the request may modify an existing resource. */
export const isChange = ({ route }: Pick<Exchange, "route">): boolean =>
  route.method !== "GET" && (route.creates === undefined || route.isItem);
export const isSuccess = ({ status, route, body }: Exchange): boolean =>
  status >= 200 && status < 300 && (route.method === "GET" || !isErrorBody(body));
export const isFailure = ({ status }: Exchange): boolean => status === 0 || status >= 500;
export const isNotFound = ({ status }: Exchange): boolean => status === 404 || status === 410;

/** Formats the response for a message, such as `HTTP 500 {"error":"no connection"}`. */
export function answerText({ status, body }: Exchange): string {
  const text =
    typeof body === "string" ? body.replaceAll(/<head\b.*?<\/head>|<[^<>]*>/gs, " ") : JSON.stringify(body);
  return (status === 0 ? `no answer (${text})` : `HTTP ${status} ${text}`).replaceAll(/\s+/g, " ").trim();
}

/** The error code or message of a request that got no response, such as `ECONNRESET`. */
export function errorText(error: unknown): string {
  const { cause, message = error } = fieldsOf(error);
  return textOf(fieldsOf(cause)["code"]) || String(message);
}
