/** Explains why a run's clients got no work done, and how to fix that. */
import { counted } from "../../../engine/check/wording.ts";
import type { Blocked } from "../../../engine/contract/tested.ts";
import { groupBy } from "../../../engine/kernel/collections.ts";
import { shortened } from "../../../engine/text/shortened.ts";
import { isHttp } from "../../calls/checks/checked-run.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import {
  type ClientRequest,
  graphqlOf,
  hasSignedUp,
  isAccepted,
  isSentToLogin,
  isSignUp,
} from "./requests.ts";

export interface Requests {
  readonly ofClients: readonly ClientRequest[];
  /** The calls that the user's programs made to other machines. */
  readonly ofPrograms: readonly LiveCall[];
  readonly serviceOf: (machine: string) => string;
  readonly usesGraphql: () => boolean;
  readonly hide: (text: string) => string;
}

const SHOWN_MAX = 2;
const ANSWER_LENGTH_MAX = 120;

const statusOf = ({ call }: ClientRequest): number => Number(call.answer?.status ?? 0);
const isUnauthorized = (request: ClientRequest): boolean =>
  [401, 403].includes(statusOf(request)) || isSentToLogin(request.call);

/** Advice for the user. The first rule that matches the most frequent rejection is shown. */
const ADVICE: readonly (readonly [fits: (request: ClientRequest) => boolean, advice: string])[] = [
  [
    isUnauthorized,
    "Give the clients the credentials that the service asks for; routes() and openapi() have the option login",
  ],
  [
    ({ isGraphql }) => isGraphql,
    "Write operations with GraphQL documents that the service accepts, and with their credentials",
  ],
  [(request) => [404, 405].includes(statusOf(request)), "Check the paths and ids of the operations"],
  [(request) => statusOf(request) === 429, "Raise the rate limit for the simulation"],
  [(request) => statusOf(request) >= 200 && statusOf(request) < 500, "Correct the bodies of the operations"],
  [() => true, "Replay a run with --log all to see what the service prints"],
];

/** Explains why none of the clients' useful requests succeeded. Returns null if some did. */
export function blockedIn(requests: Requests): Blocked | null {
  const { ofClients, ofPrograms, usesGraphql } = requests;
  const having = (...purposes: string[]) => ofClients.filter(({ purpose }) => purposes.includes(purpose));
  if (having("write", "unknown").some(({ hasSucceeded }) => hasSucceeded)) return null;
  if (having("write").length > 0) {
    const apart = having("sign-in").some(({ hasSucceeded }) => hasSucceeded) ? ", apart from signing in" : "";
    return {
      reason: "no-write",
      title: `No write succeeded${apart}`,
      cause: causeOf(having("write"), requests),
    };
  }
  const signUps = ofClients.filter(isSignUp);
  if (signUps.length > 0 && !signUps.some(hasSignedUp))
    return { reason: "no-sign-up", title: "No write succeeded", cause: causeOf(signUps, requests) };
  if (having("read", "sign-in").some(({ hasSucceeded }) => hasSucceeded)) return null;
  const isHealthy = ofClients.some(({ hasSucceeded }) => hasSucceeded);
  const title = isHealthy ? "Only health checks succeeded" : "No request succeeded";
  // If health checks pass, only authorization and GraphQL errors count: a working service may return 404 for
  // every random id.
  const refused = isHealthy
    ? having("read", "sign-in").filter((each) => each.isGraphql || isUnauthorized(each))
    : ofClients.filter(({ call }) => call.answer !== null);
  if (refused.length > 0) return { reason: "only-health", title, cause: causeOf(refused, requests) };
  if (!isHealthy || ofPrograms.some(graphqlOf) || !usesGraphql()) return null;
  const cause = `the service has a GraphQL API, which was never called. Add its queries and mutations, as with graphql("/graphql")`;
  return { reason: "only-health", title, cause };
}

function causeOf(refused: readonly ClientRequest[], { ofPrograms, serviceOf, hide }: Requests): string {
  const answered = refused.filter(({ call }) => call.answer !== null);
  const kinds = [
    ...groupBy(answered.length > 0 ? answered : refused, ({ call }) => call.request.kind).values(),
  ].sort((a, b) => b.length - a.length);
  // Use each route's most common status, since faults occasionally cause others.
  const usual = kinds.map(
    (all) => [...groupBy(all, statusOf).values()].reduce((a, b) => (b.length > a.length ? b : a))[0],
  );
  const got = ({ request, answer }: LiveCall): string => {
    const text = hide(answer?.summary ?? "no answer").replaceAll(
      /<(head|style|script)\b.*?<\/\1>|<[^<>]*>/gs,
      " ",
    );
    const protocol = answer !== null && request.protocol.startsWith("http") ? "HTTP " : "";
    return `got ${protocol}${shortened(text.replaceAll(/\s+/g, " ").trim(), ANSWER_LENGTH_MAX)}`;
  };
  const shown = usual.slice(0, SHOWN_MAX).map(({ call }) => `${call.request.kind} ${got(call)}`);
  const others =
    usual.length > SHOWN_MAX
      ? `, and ${counted(usual.length - SHOWN_MAX, "more kind")} of request failed`
      : "";
  const answers = shown.join(", ") + others;

  const activities = new Set(refused.map(({ call }) => call.activity));
  const backend = [...groupBy(ofPrograms, ({ to, request }) => `${serviceOf(to)} ${request.kind}`).values()]
    .filter((calls) => !calls.some(isAccepted))
    .flat()
    .find(({ answer, activity }) => answer !== null && activities.has(activity));
  if (backend === undefined)
    return `${answers}. ${ADVICE.find(([fits]) => usual.slice(0, 1).some(fits))?.[1]}`;
  const name = serviceOf(backend.to);
  const advice = isHttp(backend)
    ? `Make ${name} answer as it does in production`
    : /^got (?:CROSSSLOT|ERR unknown command)/.test(got(backend))
      ? `If ${name} is \`cache()\`, change it to redis(). Where that cannot run, add --container to the command`
      : `Give ${name} the schema and the data that this needs`;
  return `${answers}; ${serviceOf(backend.from)} sent ${shortened(backend.request.kind, ANSWER_LENGTH_MAX)} to ${name}, and ${got(backend)}. ${advice}`;
}
