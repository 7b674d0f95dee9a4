/**
 * Operations that take effect in the order in which they began, without a round trip for each: the pipeline of one client.
 *
 * Their commands go to the leader in one message, once. It executes them back to back, up to the first one that has to wait or is
 * refused, and puts their entries into one append. The operations then end one after another. One that has no result yet is
 * sent by itself when its turn comes, as all are if that message or its answer is lost. See `docs/decisions/0030-pipelines.md`.
 */
import type { TimerHandle } from "@phyxius/clock";
import { UnavailableError } from "../../base/errors.ts";
import { keyText } from "../../base/key-names.ts";
import { lastChange } from "../../base/record-changes.ts";
import type { CacheRecord } from "../../base/record.ts";
import { compareMaybeVersions } from "../../base/version.ts";
import type { Operation, OrderedBatch } from "../../replication/operation.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { isPlain } from "../../storage/store/stored-value.ts";
import { BATCH_CHARACTERS, charactersOf, isWrite, type Result } from "./commands.ts";
import type { Request } from "./group.ts";
import type { Groups } from "./groups.ts";

export interface BatchHost {
  readonly kit: PolicyKit;
  readonly groups: Groups;
  /** Whether no other operation of this node is changing the key. */
  readonly isFree: (key: string) => boolean;
  /** This node's record of the key. */
  readonly held: (key: string) => CacheRecord | null;
}

interface Member {
  readonly operation: Operation;
  /** Its first command. */
  request: Request | null;
  /** Of a read: what this node held when it began. */
  held: CacheRecord | null;
  isOver: boolean;
}

export class Batch implements OrderedBatch {
  private readonly host: BatchHost;
  private members: Member[] = [];
  private characters = 0;
  /** The last member may need a second command, which later ones must not overtake. */
  private isFull = false;
  private isSent = false;
  /** The member whose turn it is. */
  private head = 0;
  /** By member, as far as the leader got. */
  private results: readonly Result[] = [];
  /** The leader may have executed commands whose results are not used. */
  private isInDoubt = false;
  private timer: TimerHandle | null = null;

  constructor(host: BatchHost) {
    this.host = host;
  }

  /** Whether it holds commands back, which a later read must not overtake. */
  get isCollecting(): boolean {
    return !this.isSent && this.members.length > 0;
  }

  accepts(key: string): boolean {
    const { groups, isFree } = this.host;
    return !this.isFull && this.characters < BATCH_CHARACTERS && isFree(key) && groups.of(key).takesBatches();
  }

  add(operation: Operation): void {
    const member: Member = { operation, request: null, held: null, isOver: false };
    this.members.push(member);
    this.isFull = true;
    operation.context.defer(() => {
      member.isOver = true;
      if (this.isSent) this.advance();
    });
  }

  /** Takes each command of a member. */
  submit(request: Request): void {
    const { command } = request;
    const member = this.members.at(-1);
    if (this.isSent || member?.operation !== request.operation) {
      // The results of later reads are older than this one will be.
      this.isInDoubt ||= this.results.length > this.head + 1;
      this.results = [];
      return this.host.groups.of(command.key).submit(request);
    }
    member.request = request;
    member.held = command.kind === "read" ? this.host.held(command.key) : null;
    this.characters += charactersOf(member.held ?? command);
    this.isFull = command.kind === "read" ? !this.needsOneRead(member.held) : !isWrite(command);
  }

  send(): void {
    this.isSent = true;
    this.members = this.members.filter(({ isOver }) => !isOver);
    // Only the last member can be without a request.
    const [first, ...rest] = this.members.flatMap(({ request }) => request ?? []);
    if (this.members.length > 0) this.watchDeadline();
    if (first === undefined) return;
    const group = this.host.groups.of(first.command.key);
    if (rest.length === 0) return group.submit(first);
    const done: Request["done"] = (result, request) => {
      this.isInDoubt = result.rest === undefined;
      if (result.rest !== undefined) this.results = [result, ...result.rest];
      first.done(result, request);
    };
    this.isInDoubt = true;
    group.submitBatch({ ...first, done }, rest);
  }

  /** A read that is repeated after a later write has taken effect must not show what happened since. */
  refusalOf({ kind, key }: Operation, { record }: Result): UnavailableError | null {
    if (!this.isInDoubt || kind !== "get" || record === null) return null;
    const [member, ...later] = this.members.slice(this.head);
    const before = member?.held ? lastChange(member.held) : null;
    if (compareMaybeVersions(lastChange(record), before) <= 0) return null;
    if (!later.some(({ request }) => request !== null && isWrite(request.command))) return null;
    return new UnavailableError(
      `${keyText(key)} changed while its read was repeated, and later writes of the pipeline may have taken effect; read it again`,
    );
  }

  /** An expired value must be deleted first, and tags must be looked up. */
  private needsOneRead(held: CacheRecord | null): boolean {
    const { ttl, timing } = this.host.kit;
    return (
      held === null || held.value === null || (isPlain(held.value) && ttl.remainingMs(held) > timing.retryMs)
    );
  }

  private advance(): void {
    const { members, host } = this;
    const before = this.head;
    while (members[this.head]?.isOver === true) this.head++;
    const member = members[this.head];
    if (member === undefined) {
      this.timer?.cancel();
      this.members = [];
      this.results = [];
      return;
    }
    const { operation, request } = member;
    if (this.head === before || request === null) return;
    operation.untilMonoMs = host.kit.clock.now().monoMs + operation.deadlineMs;
    const result = this.results[this.head];
    if (result === undefined) host.groups.of(operation.key).submit(request);
    else request.done(result, request);
  }

  /** Each member has its whole deadline from when its turn comes. If one misses it, the cluster is down for the others too. */
  private watchDeadline(): void {
    const { timers, clock } = this.host.kit;
    const leftMs = (this.members[this.head]?.operation.untilMonoMs ?? 0) - clock.now().monoMs;
    if (leftMs > 0) this.timer = timers.after(Math.ceil(leftMs), () => this.watchDeadline());
    // The last one first, so that none gets its turn.
    else for (const { operation } of this.members.toReversed()) operation.context.timeout(0);
  }
}
