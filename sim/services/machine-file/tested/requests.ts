/** What a request of a client is for, and whether the service did it. Read from the wire, so it holds for any client library. */
import { isErrorBody } from "../../calls/error-body.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import { graphqlAccess, graphqlStatus, isPostedRead, WRITING_GET } from "../../calls/procedure-calls.ts";
import { parsedJson } from "../../workloads/openapi/json.ts";
import { isSignInKind, isSignUpKind, LOGIN_PAGE } from "../../workloads/request-names.ts";

/** `unknown` is a protocol that does not tell. */
export type Purpose = "health" | "sign-in" | "read" | "write" | "unknown";

export interface ClientRequest {
  readonly call: LiveCall;
  readonly purpose: Purpose;
  readonly isGraphql: boolean;
  readonly hasSucceeded: boolean;
}

const HEALTH =
  /^(?:GET|HEAD) (?:\/[\w.-]+){0,2}?\/(?:_?health[\w-]*|read(?:yz?|iness)|live(?:z|ness)?|alive|ping|status|up|version|metrics|info)(?:\/[\w-]+)?\/?$|^(?:GET|HEAD) \/$/i;

export function clientRequestOf(call: LiveCall): ClientRequest {
  const graphql = graphqlOf(call);
  return {
    call,
    purpose: graphql ?? purposeOf(call),
    isGraphql: graphql !== undefined,
    hasSucceeded: isAccepted(call),
  };
}

const hasPassword = (body: string): boolean => /"password":|(?:^|&)password=/.test(body);

/** Whether only its path says that it signs in or reads. Creating an account stays apart, since it would hide that all other writes fail. */
export const isJudgedByPath = ({ call: { request }, isGraphql }: ClientRequest): boolean =>
  request.kind.startsWith("POST ") && !isGraphql && !hasPassword(request.body ?? "");

function purposeOf({ request: { protocol, kind, body = "", access } }: LiveCall): Purpose {
  if (access === undefined) return protocol === "tcp" || protocol === "websocket" ? "unknown" : "read";
  const isWrite = access.writes.length > 0;
  if (protocol !== "http" && protocol !== "http2") return isWrite ? "write" : "read";
  if (WRITING_GET.test(kind)) return "write";
  if (!isWrite) return HEALTH.test(kind) ? "health" : "read";
  if (!kind.startsWith("POST ")) return "write";
  if (isSignInKind(kind) || hasPassword(body)) return "sign-in";
  return isPostedRead(kind, body) ? "read" : "write";
}

/** It is a write only in a service that has no other, since it would hide that all others are refused. */
export const isSignUp = ({ purpose, call }: ClientRequest): boolean =>
  purpose === "sign-in" && isSignUpKind(call.request.kind);

/** A new user is often sent to the login. */
export const hasSignedUp = (request: ClientRequest): boolean =>
  isSignUp(request) && (request.hasSucceeded || isSentToLogin(request.call));

/** Undefined for what is no GraphQL document. */
export function graphqlOf({ request: { body } }: LiveCall): Purpose | undefined {
  const access = graphqlAccess(body);
  return access === "write" && /"password":|\bpassword: *"/.test(body ?? "") ? "sign-in" : access;
}

/** An answer counts even if it was lost, since the work was done. */
export function isAccepted(call: LiveCall): boolean {
  const { answer, receivedAt, request } = call;
  if (answer === null) return request.access === undefined && receivedAt !== null;
  if (answer.isError || isSentToLogin(call)) return false;
  if (!request.protocol.startsWith("http")) return true;
  const body = /^\s*[[{]/.test(answer.body ?? "") ? parsedJson(answer.body ?? "") : undefined;
  return !isErrorBody(body) && (graphqlOf(call) === undefined || graphqlStatus(200, body) < 400);
}

export function isSentToLogin({ answer }: LiveCall): boolean {
  return answer?.status.startsWith("3") === true && LOGIN_PAGE.test(answer.headers?.["location"] ?? "");
}
