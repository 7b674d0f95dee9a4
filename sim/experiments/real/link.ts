/** The control protocol between a real program and the simulator: one JSON message per line. */
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import process from "node:process";
import type { SystemNote } from "../../engine/contract/system-note.ts";
import type { OperationAnswer, OperationRequest } from "../../engine/contract/workload.ts";

/**
 * The file descriptor on which a program blocks at a hook point, until the simulator writes a byte to let it
 * continue.
 */
export const GO_ON = 3;

export type ToSimulator =
  | { readonly kind: "connect"; readonly id: number; readonly host: string; readonly port: number }
  | { readonly kind: "lookup"; readonly id: number; readonly host: string }
  | { readonly kind: "listen"; readonly port: number; readonly realPort: number }
  /** The program's modules have been evaluated. */
  | { readonly kind: "started" }
  | { readonly kind: "answer"; readonly id: number; readonly answer: OperationAnswer }
  | FromInside
  | { readonly kind: "changed"; readonly id: number; readonly problem: string | null };

/**
 * An internal event of a program: it has reached a hook point, or writes a journal entry. If `waits` is true,
 * it blocks until every fault that this event triggers has begun: see {@link GO_ON}.
 */
export type FromInside =
  | {
      readonly kind: "hook";
      readonly point: "probe" | "crashpoint";
      readonly name: string;
      readonly waits: boolean;
    }
  | { readonly kind: "note"; readonly note: SystemNote; readonly waits: boolean };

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
  | { readonly kind: "calm" }
  | { readonly kind: "fail"; readonly process: string }
  | { readonly kind: "remove"; readonly id: number; readonly members: readonly string[] };

/**
 * Connects a program to the simulator. The program exits when that connection closes, so that it does not
 * outlive the run.
 */
export async function joinSimulator<Message>(
  address: string,
  heard: (message: Message) => void,
): Promise<Socket> {
  const [host, port] = address.split(":");
  const socket = connect({ host, port: Number(port), noDelay: true });
  await once(socket, "connect");
  receiveMessages(socket, heard);
  socket.on("close", () => process.exit(1));
  // Do not let this socket keep an otherwise idle program alive.
  return socket.unref();
}

export function receiveMessages<Message>(socket: Socket, heard: (message: Message) => void): void {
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
