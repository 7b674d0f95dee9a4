/** The last operation of a run: reads what was created and deleted, and then replays the script once more. */
import { TIMEOUTS, type WorkloadCall } from "../../generated-workload.ts";
import type { Problem } from "../../problem-invariants.ts";
import { leavesOf } from "../../openapi/json.ts";
import type { Baseline } from "./baseline.ts";
import { locate } from "./inputs.ts";
import { type Known, type Played, type Player, subjectOf } from "./player.ts";
import { playAbout, readerOf, type ReadResult, resultOfRead } from "./read-back.ts";
import { lineageOf, linksTo, sourcesOf } from "./sources.ts";
import type { Template } from "./template.ts";
import { type Caller, isFailure, type Sent } from "./user.ts";

interface Checked {
  reads: number;
  calls: number;
  /** False if it has stopped at a 5xx, or its time was up. */
  isComplete: boolean;
  readonly problems: Problem[];
}

/** Without a deletion, the resource must exist. */
type Expectation = readonly [resource: Played, deletion?: Played];

const EXPIRY = /[eE]xpir|^ttl|_ttl|Ttl|TTL/;

export async function finalCheck(
  player: Player,
  baseline: Baseline,
  { id, machine, deadlineMs }: WorkloadCall,
): Promise<Checked> {
  const { user } = player;
  const { client, service } = user;
  const checked: Checked = { reads: 0, calls: 0, isComplete: false, problems: [] };
  const timeoutMs = deadlineMs / TIMEOUTS;
  // Database drivers give a dead connection up after 30 or 60 s, and the service then recovers by itself.
  const recoveredAtMs = client.nowMs() + deadlineMs - 6 * timeoutMs;
  const callerAt = (machine: string): Caller => ({ id, machine, signal: () => client.timeout(timeoutMs) });

  /** A pool may still hold broken connections, and a replica may be behind. @returns the first good answer, or the last one */
  async function retried<T extends Sent | undefined>(
    attempt: () => Promise<T>,
    isGood = (sent: NonNullable<T>): boolean => !isFailure(sent),
  ): Promise<T> {
    const untilMs = client.nowMs() + 2 * timeoutMs;
    for (let count = 1; ; count++) {
      const sent = await attempt();
      if (
        sent === undefined ||
        isGood(sent) ||
        client.nowMs() >= Math.max(untilMs, isFailure(sent) ? recoveredAtMs : 0)
      )
        return sent;
      await client.sleep(timeoutMs * Math.min(0.5, (count * count) / 250));
    }
  }

  async function check(): Promise<void> {
    const expectations = expectationsOf(player.log.played, baseline);
    const isNewSession = !user.state.isSignedIn || (user.canLogIn && baseline.secondSignIn === undefined);
    const refused = isNewSession ? await retried(() => user.signIn(callerAt(machine))) : undefined;
    if (refused !== undefined && isFailure(refused))
      return void checked.problems.push(lastingFailure(refused));
    const reported = new Set<string>();
    for (const [resource, deletion] of expectations.filter(
      ([{ generation }]) => generation === user.state.generation,
    )) {
      const { label } = (deletion ?? resource).template;
      const usual = baseline.durable.get(resource.template.step.name);
      const isWrong = (result: ReadResult): boolean =>
        deletion === undefined
          ? result === "missing" || (result === "other" && usual === "shown")
          : result === "shown";
      for (const each of reported.has(label) ? [] : service.machines) {
        const read = await retried(
          () => playAbout(player, readerOf(resource.template, service) as Template, resource, callerAt(each)),
          (sent) => !isFailure(sent) && !isWrong(resultOfRead(sent, resource)),
        );
        const result = resultOfRead(read, resource);
        if (result === "failed") return void checked.problems.push(lastingFailure(read));
        if (result !== "unknown") checked.reads++;
        if (!isWrong(result)) continue;
        checked.problems.push(broken(resource, deletion, read, result));
        reported.add(label);
        break;
      }
    }
    for (const each of service.machines) {
      const known: Known = new Map();
      for (const template of service.templates.values()) {
        const isReady = sourcesOf(template, service).every(({ step }) => known.has(step.name));
        if (!baseline.healthy.has(template.step.name) || !isReady) continue;
        const sent = await retried(() => player.play(template, known, callerAt(each)));
        checked.calls++;
        if (isFailure(sent)) return void checked.problems.push(lastingFailure(sent));
        if (sent.refusal === undefined) known.set(template.step.name, sent);
      }
    }
    checked.isComplete = true;
  }

  await Promise.race([check(), client.sleep(deadlineMs * 0.99)]);
  return { ...checked, problems: [...checked.problems] };
}

/** A recording does not say what a write does. So nothing is expected of a resource that another write may have reached. */
function expectationsOf(played: readonly Played[], { durable, deleting, service }: Baseline): Expectation[] {
  // Even a 4xx may have had an effect: many handlers answer any error of their database with 400.
  const writes = played.filter(({ template, reply }) => !template.isRead && reply.status !== 401);
  if (writes.some(({ template, refusal }) => template.isRefused === true && refusal === undefined)) return [];
  const named = new Map(
    writes.map((write) => [
      write,
      new Set([
        ...write.request.path.split("/"),
        ...leavesOf([write.input, write.request.query, write.request.body]).map(([, value]) => String(value)),
      ]),
    ]),
  );
  // An id from a list may be any field of the resource.
  const isList = ({ template }: Played): boolean => template.isRead && linksTo(template, service).length > 0;
  const fromLists = new Set(writes.filter(({ sources }) => [...sources.values()].some(isList)));
  return writes.flatMap((resource): Expectation[] => {
    const { template, parts } = resource;
    if (!durable.has(template.step.name) || resource.refusal !== undefined || resource.end === Infinity)
      return [];
    const lineage = lineageOf(resource);
    const ids = lineage.flatMap((each) =>
      linksTo(each.template, service).flatMap((link) => locate(each.parts, link, each.shift)?.value ?? []),
    );
    const all = [...ids, ...leavesOf(parts.body).map(([, value]) => value)];
    const reaches = (write: Played): boolean => {
      const isSibling = write.template.kind === template.kind && write.template.step.method === "POST";
      return (
        write.end > resource.start &&
        !lineage.includes(write) &&
        !isSibling &&
        (fromLists.has(write) ? all : ids).some((value) => named.get(write)?.has(String(value)))
      );
    };
    const others = writes.filter(reaches);
    if (others.length === 0)
      return leavesOf([parts.sent, parts.body]).some(([name]) => EXPIRY.test(name)) ? [] : [[resource]];
    const deletion = others.findLast(
      (write) =>
        deleting.has(write.template.step.name) &&
        write.refusal === undefined &&
        subjectOf(write) === resource,
    );
    const isLast =
      deletion !== undefined &&
      deletion.end < Infinity &&
      others.every((write) => write.end < deletion.start || deleting.has(write.template.step.name));
    return isLast ? [[resource, deletion]] : [];
  });
}

const requestText = ({ template, request }: Sent): string =>
  template.label.replace(/ \S+/, () => ` ${request.path}`);
const lastAnswer = ({ refusal, reply }: Sent): string =>
  `The last answer: ${refusal ?? `HTTP ${reply.status}`}`;

function broken(resource: Played, deletion: Played | undefined, read: Played, result: ReadResult): Problem {
  const write = deletion ?? resource;
  const end =
    result === "shown"
      ? "still finds it"
      : result === "missing"
        ? "finds nothing"
        : "finds another resource with the same id";
  return {
    check: deletion === undefined ? "created-stays-readable" : "deleted-stays-deleted",
    route: write.template.label,
    summary: `${requestText(write)} was acknowledged with ${write.reply.status} (${write.operation}), but at the end ${requestText(read)} ${end}`,
    note: lastAnswer(read),
    operations: [resource.operation, write.operation],
  };
}

const lastingFailure = (sent: Sent): Problem => ({
  check: "no-lasting-5xx",
  route: sent.template.label,
  summary: `${requestText(sent)} kept failing until the end, when no fault was active`,
  note: lastAnswer(sent),
  operations: [],
});
