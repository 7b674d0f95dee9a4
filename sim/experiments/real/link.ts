/** How a program of the user and the simulator talk to each other: JSON, one message a line. */
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import process from "node:process";
import type { SystemNote } from "../../engine/contract/system-note.ts";
import type { OperationAnswer, OperationRequest } from "../../engine/contract/workload.ts";

/** A program that waits does nothing until there is a byte to read from the file of this number. */
export const GO_ON = 3;

/** From the program. */
export type ToSimulator =
  | { readonly kind: "connect"; readonly id: number; readonly host: string; readonly port: number }
  | { readonly kind: "lookup"; readonly id: number; readonly host: string }
  | { readonly kind: "listen"; readonly port: number; readonly realPort: number }
  /** Its modules have been evaluated. */
  | { readonly kind: "started" }
  | { readonly kind: "answer"; readonly id: number; readonly answer: OperationAnswer }
  | FromInside
  | { readonly kind: "changed"; readonly id: number; readonly problem: string | null };

/**
 * What happens inside a program: it has reached a hook point, or writes a note. If it `waits`, it goes on when
 * every fault that begins at this moment has begun: see {@link GO_ON}.
 */
export type FromInside =
  | {
      readonly kind: "hook";
      readonly point: "probe" | "crashpoint";
      readonly name: string;
      readonly waits: boolean;
    }
  | { readonly kind: "note"; readonly note: SystemNote; readonly waits: boolean };

/** To the program. */
export type ToProgram =
  | { readonly kind: "reached"; readonly id: number; readonly port: number; readonly problem: string | null }
  | {
      readonly kind: "found";
      readonly id: number;
      readonly addresses: readonly string[];
      readonly problem: string | null;
    }
  | {
      readonly kind: "perform";
      readonly id: number;
      readonly request: OperationRequest;
      readonly machine: string;
    }
  /** No random faults from now on. */
  | { readonly kind: "calm" }
  /** One of the background processes must fail. */
  | { readonly kind: "fail"; readonly process: string }
  /** The other members must do without these. */
  | { readonly kind: "remove"; readonly id: number; readonly members: readonly string[] };

/**
 * Connects a program with the simulator. When the simulator is gone, the program ends, because whatever it does
 * is then of no use.
 */
export async function joinSimulator<Message>(
  address: string,
  heard: (message: Message) => void,
): Promise<Socket> {
  const [host, port] = address.split(":");
  const socket = connect({ host, port: Number(port), noDelay: true });
  await once(socket, "connect");
  hearMessages(socket, heard);
  socket.on("close", () => process.exit(1));
  // A program that has nothing else to do may end.
  return socket.unref();
}

/** Calls back with each message. */
export function hearMessages<Message>(socket: Socket, heard: (message: Message) => void): void {
  let rest = "";
  socket.setEncoding("utf8").on("data", (text) => {
    const lines = (rest + String(text)).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) heard(JSON.parse(line) as Message);
  });
}

export function sendMessage(socket: Socket, message: ToSimulator | ToProgram): void {
  socket.write(`${JSON.stringify(message)}\n`);
}
