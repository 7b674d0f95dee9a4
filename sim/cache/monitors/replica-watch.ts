/**
 * Whether a replica votes as it has promised under the policy `paxos`. If it does not, that does harm only if another change comes at
 * a certain moment.
 */
import type { CacheRecord } from "../../../src/index.ts";
import {
  compareMaybeVersions,
  compareVersions,
  formatVersion,
  type Version,
} from "../../../src/base/version.ts";
import { readAnswer } from "../../../src/policies/paxos/messages.ts";
import { nextBallot } from "../../../src/policies/paxos/promises.ts";
import { readWriteVersion } from "../../../src/replication/policy-bodies.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";
import type { DataRequest, PolicyReply, PolicyRequest, ReplyMessage } from "../../../src/base/messages.ts";
import type { Report } from "./watching.ts";

/** What a replica has said of one key. */
interface Word {
  /** The ballots below which it votes for nothing, each with the version that it reported then. */
  readonly promises: { readonly ballot: Version; readonly held: Version | null }[];
  /** Up to this counter it votes for nothing that it does not hold. */
  forgotten: number;
  /** The values for which it was asked to vote, by their versions. */
  readonly values: Map<string, string>;
}

export interface ReplicaWatch {
  /** @param give answers the request, at once or later */
  answer(from: string, request: DataRequest, give: () => ReplyMessage | null): ReplyMessage | null;
  saidLater(to: string, reply: ReplyMessage): void;
  /** Members have changed, and the replica has dropped its promises. It still votes for nothing below them. */
  readonly moved: () => void;
}

export function watchReplica(
  { self, membership, store }: Pick<PolicyKit, "self" | "membership" | "store">,
  report: Report,
): ReplicaWatch {
  const words = new Map<string, Word>();
  /** By key: the highest ballot that it has promised, until it votes for that or a later one. */
  const openPromises = new Map<string, Version>();
  /** By whom and under which number they were asked. */
  const open = new Map<string, PolicyRequest>();
  let { epoch } = membership;

  /** After a change of members, no ballot from before can win. */
  function wordOn(key: string): Word {
    if (epoch !== membership.epoch) words.clear();
    ({ epoch } = membership);
    const word = words.get(key) ?? { promises: [], forgotten: -1, values: new Map<string, string>() };
    words.set(key, word);
    return word;
  }

  function voted(key: string, version: Version): void {
    if (compareMaybeVersions(openPromises.get(key) ?? null, version) <= 0) openPromises.delete(key);
    const broken = wordOn(key).promises.find(
      ({ ballot, held }) => compareVersions(ballot, version) > 0 && compareMaybeVersions(held, version) < 0,
    );
    if (broken === undefined) return;
    const [vote, promised] = [formatVersion(version), formatVersion(broken.ballot)];
    report(`${self} voted for ${vote} of "${key}", though it had promised ${promised} and not told of that`);
  }

  function said({ kind, key, record: asked, body }: PolicyRequest, reply: PolicyReply): void {
    const answer = readAnswer(reply);
    if (answer?.outcome === "accepts" && asked !== null) voted(key, asked.version);
    if (answer?.outcome !== "holds") return;
    const held = reply.record?.version ?? null;
    if (held !== null && answer.isVoted) voted(key, held);
    const word = wordOn(key);
    if (held === null) word.forgotten = Math.max(word.forgotten, answer.forgotten);
    const ballot = kind === "prepare" ? readWriteVersion(body) : null;
    if (ballot === null) return;
    word.promises.push({ ballot, held });
    if (compareMaybeVersions(openPromises.get(key) ?? null, ballot) < 0) openPromises.set(key, ballot);
  }

  /** Whoever has proposed what is held may go on with its next ballot, and asks nobody first. */
  function prepared({ key, body }: PolicyRequest, reply: PolicyReply, held: Version): void {
    const ballot = readWriteVersion(body);
    if (ballot === null || readAnswer(reply)?.outcome !== "holds") return;
    if (compareVersions(ballot, nextBallot(held)) >= 0) return;
    report(
      `${self} promised ${formatVersion(ballot)} of "${key}", below the ballot that follows ${formatVersion(held)}`,
    );
  }

  /** A ballot is used for one value. Of an evicted one, only the version is left. */
  function asked({ key, version, value }: CacheRecord): void {
    if (value === null) return;
    const { values } = wordOn(key);
    const name = formatVersion(version);
    const before = values.get(name) ?? value;
    values.set(name, value);
    if (before !== value) report(`two values of "${key}" were to be stored as ${name}`);
  }

  return {
    answer(from, request, give) {
      if (request.type !== "policy") return give();
      const { kind, key, record } = request;
      const held = store.get(key);
      const isNew = held === undefined;
      if (kind === "accept" && record !== null) asked(record);
      open.set(nameOf(from, request), request);
      const reply = give();
      if (reply?.type !== "policy-reply") return reply;
      const isVote = isNew && record !== null && readAnswer(reply)?.outcome === "accepts";
      if (isVote && record.version.counter <= wordOn(key).forgotten) {
        report(
          `${self} voted for ${formatVersion(record.version)} of "${key}", which it had called forgotten`,
        );
      }
      if (kind === "prepare" && !isNew) prepared(request, reply, held.version);
      said(request, reply);
      return reply;
    },
    moved() {
      for (const [key, ballot] of openPromises) {
        const held = store.get(key)?.version.counter ?? store.forgotten();
        if (Math.max(store.promisedUpTo(), held) >= ballot.counter) continue;
        report(
          `members changed, and ${self} forgot that it had promised ${formatVersion(ballot)} of "${key}"`,
        );
      }
      openPromises.clear();
    },
    saidLater(to, reply) {
      if (reply.type !== "policy-reply") return;
      const request = open.get(nameOf(to, { incarnation: reply.requester, request: reply.request }));
      if (request !== undefined) said(request, reply);
    },
  };
}

function nameOf(
  node: string,
  { incarnation, request }: Pick<PolicyRequest, "incarnation" | "request">,
): string {
  return `${node}@${incarnation}#${request}`;
}
