/**
 * Classifies a client request by purpose and success. It reads the network traffic, so it works with any
 * client library.
 */
import { isErrorBody } from "../../calls/error-body.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import { graphqlAccess, graphqlStatus, isPostedRead, WRITING_GET } from "../../calls/procedure-calls.ts";
import { parsedJson } from "../../workloads/openapi/json.ts";
import { isSignInKind, isSignUpKind, LOGIN_PAGE } from "../../workloads/request-names.ts";

/** `unknown` means that the protocol does not show whether a request reads or writes. */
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

/**
 * Whether a POST is classified only by its path. Those with a password are excluded, so sign-ups cannot mask
 * failing writes.
 */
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

/**
 * A sign-up counts as a write only if the service has no other writes. Otherwise its success would hide that
 * they all fail.
 */
export const isSignUp = ({ purpose, call }: ClientRequest): boolean =>
  purpose === "sign-in" && isSignUpKind(call.request.kind);

/** A redirect to the login page counts as a successful sign-up, since services often send new users there. */
export const hasSignedUp = (request: ClientRequest): boolean =>
  isSignUp(request) && (request.hasSucceeded || isSentToLogin(request.call));

/** Returns the purpose of a GraphQL request, or undefined if the request is not GraphQL. */
export function graphqlOf({ request: { body } }: LiveCall): Purpose | undefined {
  const access = graphqlAccess(body);
  return access === "write" && /"password":|\bpassword: *"/.test(body ?? "") ? "sign-in" : access;
}

/**
 * Whether the service accepted the call. A successful response counts even if it was lost, since the work was
 * done.
 */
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
