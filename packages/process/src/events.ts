import type { ProcessId } from "./process-id.ts";
import type { EmitFn, MailboxPolicy, StopReason } from "./types.ts";

export type ProcessEvent = { readonly id: ProcessId } & (
  | { readonly type: "process:start"; readonly name: string; readonly at: number }
  | { readonly type: "process:ready"; readonly startedAt: number }
  | { readonly type: "process:stop"; readonly reason: StopReason; readonly at: number }
  | { readonly type: "process:fail"; readonly error: unknown; readonly at: number }
  | { readonly type: "process:mailbox:enqueue"; readonly size: number }
  | { readonly type: "process:mailbox:full"; readonly policy: MailboxPolicy; readonly size: number }
  | {
      readonly type: "process:msg:start";
      readonly msgType: string;
      readonly seq: number;
      readonly at: number;
    }
  | {
      readonly type: "process:msg:end";
      readonly msgType: string;
      readonly seq: number;
      readonly durationMs: number;
    }
  | {
      readonly type: "process:msg:error";
      readonly msgType: string;
      readonly seq: number;
      readonly error: unknown;
    }
  | { readonly type: "supervisor:restart"; readonly attempt: number; readonly delayMs: number }
  | { readonly type: "supervisor:giveup"; readonly attempts: number; readonly withinMs: number }
);

/** Calls the hook and ignores its errors, so that it cannot affect the process. */
export function emitQuietly(emit: EmitFn, event: unknown): void {
  try {
    emit(event);
  } catch {
    // A failing hook must not affect the process.
  }
}

/** Returns a short name for a message: its `type` field, or else its class or primitive type. */
export function messageType(msg: unknown): string {
  if (typeof msg !== "object" || msg === null) return typeof msg;
  if ("type" in msg && typeof msg.type === "string") return msg.type;
  return msg.constructor?.name ?? "object";
}
