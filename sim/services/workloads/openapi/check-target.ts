/**
 * Supplies the final check with the resources and requests of an OpenAPI service, and adds response schema
 * validation.
 */
import { isSecretName } from "../../../engine/text/secret-names.ts";
import { shortened } from "../../../engine/text/shortened.ts";
import { type Checked, type CheckTarget, type Quoted, runFinalCheck } from "../final-check.ts";
import type { WorkloadCall } from "../generated-workload.ts";
import type { Problem } from "../problem-invariants.ts";
import type { RouteBaseline } from "./baseline.ts";
import { answerText, type Exchange, isSuccess } from "./exchange.ts";
import { expectationsOf } from "./expectations.ts";
import { indexBy } from "./index-by.ts";
import { leavesOf } from "./json.ts";
import { lostEntries } from "./lists.ts";
import { expectedResource, logIn, type Reader, send } from "./resource-reads.ts";
import type { Session } from "./session.ts";

const RESPONSE_LENGTH_MAX = 300;

export async function finalCheck(
  session: Session,
  baseline: RouteBaseline,
  { id, machine, deadlineMs }: WorkloadCall,
): Promise<Checked> {
  const checked = await runFinalCheck(session.client, deadlineMs, (retries) =>
    targetOf({ ...retries, session, id, machine }, baseline),
  );
  const mismatches = session.exchanges
    .filter(({ operation }) => operation === id)
    .flatMap((each) => schemaProblems(each, baseline));
  return { ...checked, problems: [...checked.problems, ...mismatches] };
}

function targetOf(reader: Reader, baseline: RouteBaseline): CheckTarget<Exchange> {
  const { session } = reader;
  const expectations = expectationsOf(session.exchanges, (route) => baseline.succeeded.has(route)).filter(
    ({ creation, deletion }) =>
      (deletion === undefined ? baseline.durable : baseline.deletable).has(creation.route),
  );
  return {
    machines: session.api.machines,
    quote: quoted,
    newlyFailedField: ({ failedFields }) =>
      failedFields?.find(({ name }) => !baseline.failedFields.has(name)),
    async signIn() {
      const refusal = baseline.logsInAgain ? await logIn(reader) : null;
      if (refusal !== null && !session.exchanges.some(mayLockOut)) throw new Error(refusal);
      return undefined;
    },
    resources: () => expectations.map((each) => expectedResource(reader, each)),
    lostEntries: () => lostEntries(reader, baseline.inLists),
    probes: () => probes(reader, baseline),
  };
}

function* probes(reader: Reader, baseline: RouteBaseline): Generator<(attempt: number) => Promise<Exchange>> {
  const { session } = reader;
  const creatorsOf = indexBy(session.api.routes, ({ creates }) => [creates?.kind]);
  const isRenewed = (each: Exchange): boolean => each.operation === reader.id && isSuccess(each);
  const renewed = new Set(session.exchanges.filter(isRenewed).map(({ route }) => route.creates?.kind));
  for (const machine of session.api.machines) {
    for (const [route, inputs] of baseline.healthy) {
      // Use only resources that the final check created. Older ones may be gone, or in a state that was never
      // tested without faults.
      const isFresh = route.slots.every(
        ({ kind }) => renewed.has(kind) || creatorsOf(kind).every((each) => each === route),
      );
      if (!isFresh) continue;
      yield async (attempt) => {
        const input = session.fill(route, inputs[attempt % inputs.length] ?? {}, reader.id);
        const response = await send({ ...reader, machine }, route, input);
        if (isSuccess(response)) renewed.add(route.creates?.kind);
        return response;
      };
    }
  }
}

/**
 * Whether this request may have locked the user out, by changing the account's credentials or by hitting a
 * rate limit.
 */
function mayLockOut({ route, input, status }: Exchange): boolean {
  return (
    status === 429 ||
    (route.creates === undefined &&
      leavesOf(input.body).some(([name]) => isSecretName(name) || /mail|username/i.test(name)))
  );
}

function quoted(exchange: Exchange): Quoted {
  const { route, path, input, operation, status } = exchange;
  const words = route.procedure ? [route.label, ...Object.values(input.path ?? {})] : [route.method, path];
  const response = shortened(answerText(exchange), RESPONSE_LENGTH_MAX);
  return { label: route.label, request: words.join(" "), operation, status, response };
}

export function schemaProblems(
  { route, status, mismatch }: Exchange,
  { mismatched }: RouteBaseline,
): Problem[] {
  if (mismatch === undefined) return [];
  return [
    {
      check: "responses-fit-schema",
      route: route.label,
      summary: `The ${status} response of ${route.label} does not fit its schema: ${mismatch}`,
      note: mismatched.has(route.label)
        ? 'This operation breaks its schema without faults too. Correct the service or the description, or set skip: ["responses-fit-schema"].'
        : "The operation's responses matched the schema in the run without faults, which had other inputs.",
      operations: [],
    },
  ];
}
