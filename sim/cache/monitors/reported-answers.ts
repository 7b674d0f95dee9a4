/**
 * Whether the details of an error name those replicas that have answered, and what they have said. People look there for the machine
 * that is to blame.
 */
import type { CacheEvent } from "../../../src/index.ts";
import { formatVersion } from "../../../src/base/version.ts";
import { readAnswer } from "../../../src/policies/paxos/messages.ts";
import type { Policy } from "../../../src/policies/policy.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";
import type { QuorumCall } from "../../../src/replication/quorum/quorum-call.ts";
import type { ReplyMessage } from "../../../src/base/messages.ts";
import { type Report, wrapped } from "./watching.ts";

type Said = ReturnType<QuorumCall["answers"]>["replicas"][number]["said"];

/** The same policy, which reports nodes that name answers nobody gave. */
export function checkingAnswers(policy: Policy, report: Report): Policy {
  return wrapped(policy, (kit) => {
    /** By operation, what the replicas that it asked last have said. */
    const heardBy = new Map<string, Heard>();
    const note: Note = (operation, heard) => void heardBy.set(operation, heard);
    return policy.create({
      ...kit,
      gather: watchAnswers(kit, report, note),
      emit(event) {
        const problem = problemOf(event, heardBy);
        if (problem !== null) report(`${kit.self} wrote to its audit log ${problem}`);
        kit.emit(event);
      },
    });
  });
}

/** By replica: its reply, or null until it has answered. This is kept for the whole run, so it omits the content of reads. */
type Heard = Record<string, ReplyMessage | "read" | null>;
type Note = (operation: string, heard: Heard) => void;

/**
 * A replica that confirmed a write, or had no room for it, has said so. Policies may also ask replicas without `gather`: nobody
 * listens to those answers here.
 */
function problemOf(event: CacheEvent, heardBy: ReadonlyMap<string, Heard>): string | null {
  const { type, operation } = event;
  const isSuccess = type === "cache.replication.success";
  if ((!isSuccess && type !== "cache.replication.failure") || operation === null) return null;
  const heard = heardBy.get(operation) ?? {};
  const reply = Object.hasOwn(heard, event.nodeId) ? heard[event.nodeId] : undefined;
  if (reply === undefined) return null;
  if (reply === null) return `an answer of ${event.nodeId} for "${event.key}", and there was none`;
  const isStored =
    reply !== "read" &&
    (reply.type === "store-reply" ? reply.isStored : readAnswer(reply)?.outcome === "accepts");
  return isStored === isSuccess ? null : `the opposite of what ${event.nodeId} had said of "${event.key}"`;
}

/** Asks replicas as before, and compares the answers that the node names with those that have arrived. */
export function watchAnswers(
  { self, gather, incarnations }: Pick<PolicyKit, "self" | "gather" | "incarnations">,
  report: Report,
  note: Note = () => {},
): PolicyKit["gather"] {
  return (operation, options) => {
    const call = gather(operation, options);
    const replies = new Map<string, ReplyMessage>();
    const heard: Heard = {};
    for (const node of call.targets) heard[node] = null;
    const onReply = call.onReply.bind(call);
    const answers = call.answers.bind(call);
    note(operation.id, heard);

    /** The answer that counts. Whoever has restarted has to answer again, and so have all when members change. */
    function answerOf(node: string): ReplyMessage | null {
      const reply = replies.get(node);
      if (reply === undefined || reply.request !== call.request.request) return null;
      return reply.incarnation < incarnations.latestOf(node) ? null : reply;
    }

    const noteReply: QuorumCall["onReply"] = (from, reply) => {
      const isFirst = call.replies[call.targets.indexOf(from)] === null;
      if (isFirst && reply.type !== "configuration") {
        replies.set(from, reply);
        heard[from] = reply.type === "read-reply" ? "read" : reply;
      }
      onReply(from, reply);
    };
    const checkedAnswers: QuorumCall["answers"] = () => {
      const reported = answers();
      for (const { node, said } of reported.replicas) {
        const reply = answerOf(node);
        const isSilent = reported.silent.includes(node);
        if (isSilent === reported.answered.includes(node)) {
          report(`${self} names ${node} both among those that answered and those that did not, or nowhere`);
        } else if (reply !== null && (isSilent || !isSaid(said, reply, call))) {
          const what = isSilent ? "was silent" : `said ${JSON.stringify(said)}`;
          report(
            `${self} told of a ${operation.kind} of "${operation.key}" that ${node} ${what}, which is not true`,
          );
        }
      }
      return reported;
    };
    call.onReply = noteReply;
    call.answers = checkedAnswers;
    return call;
  };
}

function isSaid(said: Said, reply: ReplyMessage, { request }: QuorumCall): boolean {
  if (reply.type === "store-reply") return (said === "stored") === reply.isStored && said !== null;
  // The other policies with messages of their own end operations with other errors.
  if (readAnswer(reply)?.outcome === "accepts") return said === "stored";
  if (reply.type !== "read-reply") return true;
  const wantsRecord = request.type === "read" && request.wants === "record";
  const version = wantsRecord ? reply.record?.version : reply.version;
  const text = version === undefined || version === null ? null : formatVersion(version);
  return said !== null && typeof said === "object" && said.version === text;
}

/**
 * The same policy, which reports answers that leave out a restart that the node knows of. Whoever asks may count the vote of a
 * incarnation that is over.
 */
export function namingIncarnations(policy: Policy, report: Report): Policy {
  return wrapped(policy, (kit) => {
    const { self, incarnations } = kit;
    function judge(to: string, reply: ReplyMessage | null): void {
      if (reply === null || !("known" in reply)) return;
      const missing = incarnations.restarted.find(
        ({ node, incarnation }) =>
          !reply.known.some((known) => known.node === node && known.incarnation >= incarnation),
      );
      if (missing === undefined) return;
      report(
        `${self} did not tell ${to} that ${missing.node} had restarted, as it answered with a "${reply.type}"`,
      );
    }
    const node = policy.create({
      ...kit,
      reply(to, reply) {
        judge(to, reply);
        kit.reply(to, reply);
      },
    });
    return {
      ...node,
      answer(from, request) {
        const reply = node.answer(from, request);
        judge(from, reply);
        return reply;
      },
    };
  });
}
