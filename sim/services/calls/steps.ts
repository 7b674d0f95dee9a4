/** Calls as the steps that faults aim at. A name must not depend on source lines, which only a recorded run knows. */
import { ANSWER } from "../../engine/contract/program-steps.ts";
import type { ProgramInstance } from "../nodejs/program-instance.ts";
import { gistOf } from "../../engine/text/gist.ts";
import type { Outgoing } from "../../engine/world/moments.ts";
import type { Socket } from "../../engine/world/sockets/port.ts";
import type { Request } from "./decoder.ts";

const NAME_LENGTH_MAX = 200;

export function stepName({ protocol, kind, body = "" }: Request, isAnswer: boolean): string {
  const name = protocol === "tcp" ? gistOf(body) || "bytes" : kind.slice(0, NAME_LENGTH_MAX);
  return isAnswer ? `${ANSWER}${name}` : name;
}

/** One side of a connection, as faults act on what it writes. */
export class Sender {
  private readonly instance: ProgramInstance;
  private readonly socket: Socket;
  /** The bytes of the present request, if a fault will repeat it. */
  private copy: Uint8Array[] | null = null;

  constructor(instance: ProgramInstance, socket: Socket) {
    this.instance = instance;
    this.socket = socket;
  }

  /** A message begins. */
  begin(canRepeat: boolean, substitutes?: Pick<Outgoing, "fail" | "prolong">): Outgoing {
    this.copy = null;
    return {
      ...substitutes,
      lose: () => this.socket.hinder?.("lost"),
      holdUntil: (untilUs) => this.socket.hinder?.(untilUs),
      repeat: canRepeat ? () => this.resend.bind(this, (this.copy ??= [])) : undefined,
    };
  }

  wrote(bytes: Uint8Array): void {
    this.copy?.push(bytes);
  }

  private resend(parts: readonly Uint8Array[]): void {
    if (this.instance.isOver) return;
    const again = this.instance.machine.sockets.connect(this.socket.remote, (problem) => {
      if (problem !== null) return;
      again.open({ bytes: () => again.end(), drained() {}, ended: () => again.end(), closed() {} });
      for (const part of parts) again.write(part);
    });
  }
}
