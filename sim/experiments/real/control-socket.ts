/** Where a program asks the simulator for connections, tells what happens inside, and is asked to do something. */
import { type AddressInfo, createServer, type Socket } from "node:net";
import type { OperationAnswer, OperationRequest } from "../../engine/contract/workload.ts";
import type { Doors, Inside } from "./proxies.ts";
import {
  type FromInside,
  hearMessages,
  tellMessage,
  type ToProgram,
  type ToSimulator,
} from "./program/link.ts";

export interface ControlSocket {
  readonly address: string;
  /** Whether the program that runs now has evaluated its modules. */
  readonly isStarted: boolean;
  /** Whether it listens on any port. */
  readonly isListening: boolean;
  /** The ports on which it listens, as other machines name them. */
  readonly ports: ReadonlySet<number>;
  /** Asks the program to do an operation. */
  perform(request: OperationRequest, machine: string): Promise<OperationAnswer>;
  /** Asks the program to remove members of its cluster. Resolves with null, or with what went wrong. */
  remove(members: readonly string[]): Promise<string | null>;
  /** Makes a background process of the program fail. */
  fail(process: string): void;
  /** Tells this and every later program that nothing may go wrong by chance any more. */
  calm(): void;
  close(): void;
}

/** @param told called with what happens inside the program */
export async function createControlSocket(
  doors: Doors,
  inside: Inside,
  told: (message: FromInside) => void,
): Promise<ControlSocket> {
  let present: Socket | null = null;
  let isStarted = false;
  const ports = new Set<number>();
  let isCalm = false;
  let lastId = 0;
  const performing = new Map<number, (answer: OperationAnswer) => void>();
  const removing = new Map<number, (problem: string | null) => void>();

  function tell(message: ToProgram): void {
    if (present !== null) tellMessage(present, message);
  }

  function take(socket: Socket, message: ToSimulator): void {
    switch (message.kind) {
      case "connect": {
        const { id, host, port } = message;
        doors.connect({ address: host, port }, (problem, own) =>
          tellMessage(socket, { kind: "reached", id, port: own, problem }),
        );
        return;
      }
      case "lookup": {
        const { id, host } = message;
        inside.act(() =>
          inside.sockets?.lookup(host, (problem, addresses) =>
            tellMessage(socket, { kind: "found", id, addresses, problem }),
          ),
        );
        return;
      }
      case "listen":
        ports.add(message.port);
        inside.act(() => doors.admit(message.port, message.realPort));
        return;
      case "started":
        isStarted = true;
        return;
      case "answer":
        performing.get(message.id)?.(message.answer);
        performing.delete(message.id);
        return;
      case "changed":
        removing.get(message.id)?.(message.problem);
        removing.delete(message.id);
        return;
      case "hook":
      case "note":
        inside.act(() => told(message));
    }
  }

  const server = createServer({ noDelay: true }, (socket) => {
    present = socket;
    isStarted = false;
    ports.clear();
    if (isCalm) tell({ kind: "calm" });
    socket.on("error", () => {});
    socket.on("close", () => {
      if (present !== socket) return;
      present = null;
      isStarted = false;
      for (const settle of performing.values()) settle({ result: "indeterminate", error: "crashed" });
      for (const settle of removing.values()) settle("crashed");
      performing.clear();
      removing.clear();
    });
    hearMessages<ToSimulator>(socket, (message) => {
      if (present === socket) take(socket, message);
    });
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject).listen(0, "127.0.0.1", resolve);
  });
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    get isStarted() {
      return isStarted;
    },
    get isListening() {
      return ports.size > 0;
    },
    ports,
    perform(request, machine) {
      if (present === null) return Promise.resolve({ result: "fail", error: "refused" });
      const id = ++lastId;
      return new Promise((resolve) => {
        performing.set(id, resolve);
        tell({ kind: "perform", id, request, machine });
      });
    },
    remove(members) {
      if (present === null) return Promise.resolve("refused");
      const id = ++lastId;
      return new Promise((resolve) => {
        removing.set(id, resolve);
        tell({ kind: "remove", id, members });
      });
    },
    fail: (process) => tell({ kind: "fail", process }),
    calm() {
      isCalm = true;
      tell({ kind: "calm" });
    },
    close() {
      server.close();
      present?.destroy();
    },
  };
}
