/**
 * Whether a node under the policy `quorum` brings replicas up to date that have missed something: at once if a read shows it, and with
 * a hint if they were silent when it was written. Otherwise the repair in the background does it later, and no client notices.
 */
import { IN_FLIGHT } from "../../../src/base/in-flight.ts";
import type { CacheRecord, GatherOptions } from "../../../src/index.ts";
import { compareMaybeVersions, compareVersions, formatVersion } from "../../../src/base/version.ts";
import type { Policy } from "../../../src/policies/policy.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";
import { newestRecord } from "../../../src/replication/quorum/newest-answer.ts";
import type { QuorumCall } from "../../../src/replication/quorum/quorum-call.ts";
import type { ReplyMessage } from "../../../src/base/messages.ts";
import { watchFence } from "./fence-watch.ts";
import { overheard } from "./overheard.ts";
import { type Report, wrapped } from "./watching.ts";

/** What replicas have said to one question, those that answered late included. */
interface Question {
  readonly call: QuorumCall;
  readonly answers: Map<string, ReplyMessage>;
  /** From when on answers are not listened to any more, by the monotonic clock. */
  readonly untilMs: number;
}

/** The same policy, which reports nodes that leave a replica behind. */
export function bringingUp(policy: Policy, report: Report): Policy {
  return wrapped(policy, (kit) => policy.create({ ...kit, ...watchReplicas(kit, report) }));
}

export function watchReplicas(
  kit: Pick<
    PolicyKit,
    | "self"
    | "membership"
    | "placement"
    | "gather"
    | "fence"
    | "handOver"
    | "hints"
    | "rpc"
    | "clock"
    | "timing"
  >,
  report: Report,
): Pick<PolicyKit, "gather" | "handOver" | "hints" | "rpc"> {
  const { self, placement, hints, clock, timing } = kit;
  const fence = watchFence(kit);
  const questions = new Map<number, Question>();
  /** By replica and key, the newest record that it was given, or that is kept for it. */
  const given = new Map<string, CacheRecord>();
  const kept = new Map<string, CacheRecord>();
  /** The read for which an answer has just come. */
  let answered: Question | null = null;
  /** A replica that has just answered a read too late: its record may have been deleted and forgotten since. */
  let tooLate: string | null = null;

  function note(records: Map<string, CacheRecord>, replica: string, record: CacheRecord): void {
    const name = `${replica} ${record.key}`;
    const before = records.get(name);
    if (before === undefined || compareVersions(record.version, before.version) > 0)
      records.set(name, record);
  }

  function has(records: Map<string, CacheRecord>, replica: string, { key, version }: CacheRecord): boolean {
    return compareMaybeVersions(records.get(`${replica} ${key}`)?.version ?? null, version) >= 0;
  }

  /** Called when the node acts. */
  function refuseTooLate(): void {
    if (tooLate !== null)
      report(`${self} acted on an answer of ${tooLate} to a read that was over too long ago`);
  }

  /** Whoever has reported something older than another replica was given the newest. */
  function lookAtRead({ call, answers }: Question): void {
    const newest = newestRecord([...answers.values()]);
    if (newest === null || kit.membership.isFlushed(newest.key, call.epoch)) return;
    for (const [replica, reply] of answers) {
      if (reply.type !== "read-reply") continue;
      const held = reply.record?.version ?? null;
      if (compareMaybeVersions(held, newest.version) >= 0 || has(given, replica, newest)) continue;
      const missed = `${formatVersion(newest.version)} of "${newest.key}"`;
      report(`${self} read ${missed}, and did not give it to ${replica}, which had answered without it`);
    }
  }

  /** Nobody waits for answers any more. For those that were silent, the record is kept. */
  function lookAtWrite({ call, answers }: Question): void {
    if (call.request.type !== "store") return;
    const { record } = call.request;
    if (kit.membership.isFlushed(record.key, call.epoch)) return;
    const replicas = placement.ownersOf(record.key);
    for (const replica of call.targets) {
      if (
        replica === self ||
        answers.has(replica) ||
        fence.excuses(replica) ||
        !replicas.includes(replica) ||
        has(kept, replica, record)
      )
        continue;
      const missed = `${formatVersion(record.version)} of "${record.key}"`;
      report(`${self} wrote ${missed}, and kept nothing for ${replica}, which had not answered`);
    }
  }

  async function follow(call: QuorumCall): Promise<void> {
    if ((await call.ended) !== "complete") return;
    const answers = new Map<string, ReplyMessage>();
    for (const [place, reply] of call.replies.entries()) {
      if (reply !== null) answers.set(call.targets[place] as string, reply);
    }
    for (const replica of answers.keys()) fence.responded(replica, call.epoch);
    const untilMs = clock.now().monoMs + timing.graceMs * IN_FLIGHT.lateAnswers;
    const question = { call, answers, untilMs };
    const { request } = call.request;
    questions.set(request, question);
    await policyGoesOn();
    lookAtRead(question);
    if (!kit.rpc.awaits(request)) lookAtWrite(question);
  }

  return {
    gather(operation, options: GatherOptions) {
      const call = kit.gather(operation, options);
      if (options.lingers === true) void follow(call);
      return call;
    },
    handOver(to, record) {
      refuseTooLate();
      note(given, to, record);
      return kit.handOver(to, record);
    },
    hints: Object.assign(Object.create(hints) as PolicyKit["hints"], {
      add(replica: string, record: CacheRecord, writtenMs: number) {
        note(kept, replica, record);
        return hints.add(replica, record, writtenMs);
      },
    }),
    rpc: overheard(kit.rpc, {
      sent() {},
      answered(from, reply) {
        fence.responded(from);
        const question = questions.get(reply.request);
        // A node answers itself late when it has just caught up. It does not listen for that.
        if (question === undefined || from === self || question.answers.has(from)) return;
        question.answers.set(from, reply);
        const { monoMs } = clock.now();
        if (monoMs < question.untilMs) answered = question;
        if (monoMs > question.untilMs && reply.type === "read-reply") tooLate = from;
      },
      handled() {
        if (answered !== null) lookAtRead(answered);
        answered = null;
        tooLate = null;
      },
      forgotten(request) {
        refuseTooLate();
        const question = questions.get(request);
        questions.delete(request);
        if (question !== undefined) void policyGoesOn().then(() => lookAtWrite(question));
      },
    }),
  };
}

/** The policy has been notified by now, and has done what it does at once. */
async function policyGoesOn(): Promise<void> {
  for (let turn = 0; turn < 3; turn++) await Promise.resolve();
}
