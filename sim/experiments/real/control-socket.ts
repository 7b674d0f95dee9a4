/**
 * The control connection over which a program requests network connections, reports internal events, and
 * receives operations.
 */
import { type AddressInfo, createServer, type Socket } from "node:net";
import type { OperationAnswer } from "../../engine/contract/workload.ts";
import type { Proxies, SimulatedSide } from "./proxies.ts";
import { type FromInside, receiveMessages, sendMessage, type ToProgram, type ToSimulator } from "./link.ts";
import type { Perform, ProgramLink } from "../../engine/contract/programs.ts";

export class ControlSocket implements ProgramLink {
  address = "";
  isStarted = false;
  readonly ports = new Set<number>();
  private readonly proxies: Proxies;
  private readonly inside: SimulatedSide;
  private readonly onMessage: (message: FromInside) => void;
  private readonly server = createServer({ noDelay: true }, (socket) => this.accept(socket));
  private current: Socket | null = null;
  private isCalm = false;
  private lastId = 0;
  private readonly performing = new Map<number, (answer: OperationAnswer) => void>();
  private readonly removing = new Map<number, (problem: string | null) => void>();

  /** @param onMessage called with each hook point or journal entry that the program reports */
  constructor(proxies: Proxies, inside: SimulatedSide, onMessage: (message: FromInside) => void) {
    this.proxies = proxies;
    this.inside = inside;
    this.onMessage = onMessage;
  }

  async listen(): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.server.once("error", reject).listen(0, "127.0.0.1", resolve);
    });
    this.address = `127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  get isListening(): boolean {
    return this.ports.size > 0;
  }

  readonly perform: Perform = (request, machine) => {
    if (this.current === null) return Promise.resolve({ result: "fail", error: "refused" });
    const id = ++this.lastId;
    return new Promise((resolve) => {
      this.performing.set(id, resolve);
      this.send({ kind: "perform", id, request, machine });
    });
  };

  /** Asks the program to remove members of its cluster. Resolves with null, or with what went wrong. */
  remove(members: readonly string[]): Promise<string | null> {
    if (this.current === null) return Promise.resolve("refused");
    const id = ++this.lastId;
    return new Promise((resolve) => {
      this.removing.set(id, resolve);
      this.send({ kind: "remove", id, members });
    });
  }

  fail(process: string): void {
    this.send({ kind: "fail", process });
  }

  /** Turns off random faults in the current program and in every later incarnation. */
  calm(): void {
    this.isCalm = true;
    this.send({ kind: "calm" });
  }

  close(): void {
    this.server.close();
    this.current?.destroy();
  }

  private send(message: ToProgram): void {
    if (this.current !== null) sendMessage(this.current, message);
  }

  private accept(socket: Socket): void {
    this.current = socket;
    this.isStarted = false;
    this.ports.clear();
    if (this.isCalm) this.send({ kind: "calm" });
    socket.on("error", () => {});
    socket.on("close", () => {
      if (this.current === socket) this.disconnect();
    });
    receiveMessages<ToSimulator>(socket, (message) => {
      if (this.current === socket) this.receive(socket, message);
    });
  }

  private disconnect(): void {
    this.current = null;
    this.isStarted = false;
    for (const settle of this.performing.values()) settle({ result: "indeterminate", error: "crashed" });
    for (const settle of this.removing.values()) settle("crashed");
    this.performing.clear();
    this.removing.clear();
  }

  private receive(socket: Socket, message: ToSimulator): void {
    const { proxies, inside, ports, performing, removing } = this;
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
        this.isStarted = true;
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
        inside.act(() => this.onMessage(message));
    }
  }
}
