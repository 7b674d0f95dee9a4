/** The last operation of a run: reads what was created and deleted, and then calls each operation once more. */
import { isSecretName } from "../../../engine/text/secret-names.ts";
import { shortened } from "../../../engine/text/shortened.ts";
import { TIMEOUT_MS_MIN, TIMEOUTS, type WorkloadCall } from "../generated-workload.ts";
import type { Problem } from "../problem-invariants.ts";
import type { Baseline } from "./baseline.ts";
import { answerText, type Created, type Exchange, isFailure, isSuccess } from "./exchange.ts";
import { expectationsOf } from "./expectations.ts";
import { indexBy } from "./index-by.ts";
import { leavesOf } from "./json.ts";
import { lostEntries } from "./lists.ts";
import { isMissing, logIn, read, readBack, type Reader, type Reading, retried, send } from "./read-back.ts";
import type { Session } from "./session.ts";

interface Checked {
  reads: number;
  calls: number;
  /** False if it has stopped at a 5xx, or its time was up. */
  isComplete: boolean;
  readonly problems: Problem[];
}

const ANSWER_LENGTH_MAX = 300;

export async function finalCheck(
  session: Session,
  baseline: Baseline,
  { id, machine, deadlineMs }: WorkloadCall,
): Promise<Checked> {
  const checked: Checked = { reads: 0, calls: 0, isComplete: false, problems: [] };
  // Older plans have a deadline of six requests.
  const timeoutMs = Math.min(deadlineMs / 6, Math.max(TIMEOUT_MS_MIN, deadlineMs / TIMEOUTS));
  // Database drivers give a dead connection up after 30 or 60 s, and the service then recovers by itself.
  const recoveredAtMs = session.client.nowMs() + deadlineMs - 6 * timeoutMs;
  const reader = { session, id, machine, timeoutMs, recoveredAtMs };
  await Promise.race([check(reader, baseline, checked), session.client.sleep(deadlineMs * 0.99)]);
  const mismatches = session.exchanges
    .filter(({ operation }) => operation === id)
    .flatMap((each) => schemaProblems(each, baseline));
  return { ...checked, problems: [...checked.problems, ...mismatches] };
}

async function check(reader: Reader, baseline: Baseline, checked: Checked): Promise<void> {
  const { session } = reader;
  const { problems } = checked;
  const expectations = expectationsOf(session.exchanges, (route) => baseline.succeeded.has(route)).filter(
    ({ creation, deletion }) =>
      (deletion === undefined ? baseline.durable : baseline.deletable).has(creation.route),
  );
  const refusal = baseline.logsInAgain ? await logIn(reader) : null;
  if (refusal !== null && !session.exchanges.some(mayLockOut)) throw new Error(refusal);

  const readings = await readBack(reader, expectations);
  checked.reads = readings.filter(({ verdict }) => verdict !== "unknown").length;
  const reported = new Set<string>();
  for (const reading of readings) {
    const { verdict, answer, creation, deletion } = reading;
    const key = `${verdict} ${(deletion ?? creation).route.label}`;
    if (reported.has(key)) continue;
    if (verdict === "failed") problems.push(failure(answer));
    else if (verdict === "broken" && (deletion !== undefined || (await wouldBeReadable(reader, creation))))
      problems.push(broken(reading));
    else continue;
    reported.add(key);
  }
  if (readings.some(({ verdict }) => verdict === "failed")) return;
  for await (const { post, answer } of lostEntries(reader, baseline.inLists))
    problems.push(unlisted(post, answer));

  const creatorsOf = indexBy(session.api.routes, ({ creates }) => [creates?.kind]);
  const isRenewed = (each: Exchange): boolean => each.operation === reader.id && isSuccess(each);
  const renewed = new Set(session.exchanges.filter(isRenewed).map(({ route }) => route.creates?.kind));
  for (const machine of session.api.machines) {
    for (const [route, inputs] of baseline.healthy) {
      const attempt = (count: number): Promise<Exchange> =>
        send(
          { ...reader, machine },
          route,
          session.fill(route, inputs[count % inputs.length] ?? {}, reader.id),
        );
      // An older resource may be gone, or in a state that the run without faults has not tried.
      const isFresh = route.slots.every(
        ({ kind }) => renewed.has(kind) || creatorsOf(kind).every((each) => each === route),
      );
      if (!isFresh) continue;
      const answer = await retried(reader, attempt, (each) => !isFailure(each));
      checked.calls++;
      if (isSuccess(answer)) renewed.add(route.creates?.kind);
      if (isFailure(answer)) return void problems.push(failure(answer));
    }
  }
  checked.isComplete = true;
}

/** Whether the workload itself may have changed the account, or used up its attempts to log in. */
function mayLockOut({ route, input, status }: Exchange): boolean {
  return (
    status === 429 ||
    (route.creates === undefined &&
      leavesOf(input.body).some(([name]) => isSecretName(name) || /mail|username/i.test(name)))
  );
}

/** Some inputs make a resource that its creator cannot read, such as a draft. Unless it was read before, the same input is tried again. */
async function wouldBeReadable(reader: Reader, creation: Created): Promise<boolean> {
  const isRead = (each: Exchange): boolean =>
    each.route.method === "GET" && isSuccess(each) && !isMissing(each);
  const { exchanges } = reader.session;
  if (
    exchanges.some(
      (each) =>
        isRead(each) &&
        each.path === creation.created.path &&
        each.startMs >= creation.endMs &&
        each.operation !== reader.id,
    )
  )
    return true;
  const copy = await send(reader, creation.route, creation.input);
  return copy.created !== undefined && isRead(await read(reader, { ...copy, created: copy.created }));
}

const requestText = ({ route, path, input }: Exchange): string =>
  route.procedure ? [route.label, ...Object.values(input.path ?? {})].join(" ") : `${route.method} ${path}`;
const lastAnswer = (answer: Exchange): string =>
  `The last answer: ${shortened(answerText(answer), ANSWER_LENGTH_MAX)}`;

function broken({ creation, deletion, answer }: Reading): Problem {
  const write = deletion ?? creation;
  const end =
    deletion !== undefined
      ? "still finds it"
      : isMissing(answer)
        ? "finds nothing"
        : "finds another resource with the same id";
  return {
    check: deletion === undefined ? "created-stays-readable" : "deleted-stays-deleted",
    route: write.route.label,
    summary: `${requestText(write)} was acknowledged with ${write.status} (${write.operation}), but at the end ${requestText(answer)} ${end}`,
    note: lastAnswer(answer),
    operations: [creation.operation, write.operation],
  };
}

function unlisted(post: Exchange, answer: Exchange): Problem {
  return {
    check: "created-stays-readable",
    route: post.route.label,
    summary: `${requestText(post)} was acknowledged with ${post.status} (${post.operation}), but at the end ${requestText(answer)} does not list it`,
    note: lastAnswer(answer),
    operations: [post.operation],
  };
}

function failure(answer: Exchange): Problem {
  return {
    check: "no-lasting-5xx",
    route: answer.route.label,
    summary: `${requestText(answer)} kept failing until the end, when no fault was active`,
    note: lastAnswer(answer),
    operations: [],
  };
}

export function schemaProblems({ route, status, mismatch }: Exchange, { mismatched }: Baseline): Problem[] {
  if (mismatch === undefined) return [];
  return [
    {
      check: "responses-fit-schema",
      route: route.label,
      summary: `The ${status} response of ${route.label} does not fit its schema: ${mismatch}`,
      note: mismatched.has(route.label)
        ? 'This operation breaks its schema without faults too. Correct the service or the description, or set skip: ["responses-fit-schema"].'
        : "Its responses fit in the run without faults, which had other inputs.",
      operations: [],
    },
  ];
}
