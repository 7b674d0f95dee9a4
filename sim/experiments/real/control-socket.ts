/** The control connection over which a program requests network connections, reports internal events, and receives operations. */
import { type AddressInfo, createServer, type Socket } from "node:net";
import type { OperationAnswer } from "../../engine/contract/workload.ts";
import type { Proxies, Inside } from "./proxies.ts";
import { type FromInside, hearMessages, sendMessage, type ToProgram, type ToSimulator } from "./link.ts";
import type { ProgramLink } from "../../engine/contract/programs.ts";

export interface ControlSocket extends ProgramLink {
  /** Asks the program to remove members of its cluster. Resolves with null, or with what went wrong. */
  remove(members: readonly string[]): Promise<string | null>;
  /** Makes a background process of the program fail. */
  fail(process: string): void;
  /** Turns off random faults in the current program and in every later incarnation. */
  calm(): void;
  close(): void;
}

/** @param onMessage called with each hook point or journal entry that the program reports */
export async function createControlSocket(
  proxies: Proxies,
  inside: Inside,
  onMessage: (message: FromInside) => void,
): Promise<ControlSocket> {
  let present: Socket | null = null;
  let isStarted = false;
  const ports = new Set<number>();
  let isCalm = false;
  let lastId = 0;
  const performing = new Map<number, (answer: OperationAnswer) => void>();
  const removing = new Map<number, (problem: string | null) => void>();

  function send(message: ToProgram): void {
    if (present !== null) sendMessage(present, message);
  }

  function take(socket: Socket, message: ToSimulator): void {
    switch (message.kind) {
      case "connect": {
        const { id, host, port } = message;
        proxies.connect({ address: host, port }, (problem, own) =>
          sendMessage(socket, { kind: "reached", id, port: own, problem }),
        );
        return;
      }
      case "lookup": {
        const { id, host } = message;
        inside.act(() =>
          inside.sockets?.lookup(host, (problem, addresses) =>
            sendMessage(socket, { kind: "found", id, addresses, problem }),
          ),
        );
        return;
      }
      case "listen":
        ports.add(message.port);
        inside.act(() => proxies.admit(message.port, message.realPort));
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
        inside.act(() => onMessage(message));
    }
  }

  const server = createServer({ noDelay: true }, (socket) => {
    present = socket;
    isStarted = false;
    ports.clear();
    if (isCalm) send({ kind: "calm" });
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
        send({ kind: "perform", id, request, machine });
      });
    },
    remove(members) {
      if (present === null) return Promise.resolve("refused");
      const id = ++lastId;
      return new Promise((resolve) => {
        removing.set(id, resolve);
        send({ kind: "remove", id, members });
      });
    },
    fail: (process) => send({ kind: "fail", process }),
    calm() {
      isCalm = true;
      send({ kind: "calm" });
    },
    close() {
      server.close();
      present?.destroy();
    },
  };
}
