/** Emits the events of one process. A process without an `emit` hook has no reporter. */
import { emitQuietly, messageType } from "./events.ts";
import type { ProcessId } from "./process-id.ts";
import type { RestartDecision } from "./restart-policy.ts";
import { reportDecision } from "./supervisor.ts";
import type { ProcessEnvironment } from "./environment.ts";
import type { EmitFn, MailboxPolicy, StopReason } from "./types.ts";

export interface Turn {
  readonly msgType: string;
  readonly seq: number;
  readonly startedMs: number;
}

export class Reporter {
  // The fields use `declare` and assignment, which V8 runs faster than class fields.
  declare private readonly id: ProcessId;
  declare private readonly emit: EmitFn;
  declare private readonly environment: ProcessEnvironment;

  constructor(id: ProcessId, emit: EmitFn, environment: ProcessEnvironment) {
    this.id = id;
    this.emit = emit;
    this.environment = environment;
  }

  started(name: string): void {
    emitQuietly(this.emit, { type: "process:start", id: this.id, name, at: this.wallMs() });
  }

  ready(): void {
    emitQuietly(this.emit, { type: "process:ready", id: this.id, startedAt: this.wallMs() });
  }

  failed(error: unknown): void {
    emitQuietly(this.emit, { type: "process:fail", id: this.id, error, at: this.wallMs() });
  }

  decided(decision: RestartDecision): void {
    reportDecision(this.emit, this.id, decision);
  }

  stopped(reason: StopReason): void {
    emitQuietly(this.emit, { type: "process:stop", id: this.id, reason, at: this.wallMs() });
  }

  enqueued(size: number): void {
    emitQuietly(this.emit, { type: "process:mailbox:enqueue", id: this.id, size });
  }

  mailboxFull(policy: MailboxPolicy, size: number): void {
    emitQuietly(this.emit, { type: "process:mailbox:full", id: this.id, policy, size });
  }

  turnStarted(msg: unknown, seq: number): Turn {
    const msgType = messageType(msg);
    const startedMs = this.environment.clock.now().monoMs;
    emitQuietly(this.emit, { type: "process:msg:start", id: this.id, msgType, seq, at: this.wallMs() });
    return { msgType, seq, startedMs };
  }

  turnEnded({ msgType, seq, startedMs }: Turn): void {
    const durationMs = this.environment.clock.now().monoMs - startedMs;
    emitQuietly(this.emit, { type: "process:msg:end", id: this.id, msgType, seq, durationMs });
  }

  turnFailed({ msgType, seq }: Turn, error: unknown): void {
    emitQuietly(this.emit, { type: "process:msg:error", id: this.id, msgType, seq, error });
  }

  private wallMs(): number {
    return this.environment.clock.now().wallMs;
  }
}
