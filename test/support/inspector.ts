/** Connects to the command line tool through the inspector protocol, as a debugger does. */
import { type ChildProcess, spawn } from "node:child_process";
import { EventEmitter, on, once } from "node:events";
import type { Debugger, Runtime } from "node:inspector";
import { text } from "node:stream/consumers";
import { onTestFinished } from "vitest";
import { WebSocket } from "ws";
import { bin, root } from "./cli.ts";

export interface Inspected {
  readonly child: ChildProcess;
  readonly url: string;
  readonly scripts: ReadonlyMap<string, Debugger.ScriptParsedEventDataType>;
  readonly printed: readonly string[];
  readonly stdout: Promise<string>;
  send<Result>(method: string, params?: object): Promise<Result>;
  /** Waits for the next pause, and returns its innermost stack frame. */
  paused(): Promise<Debugger.CallFrame>;
  evaluate(frame: Debugger.CallFrame, expression: string): Promise<unknown>;
}

export async function inspect(args: readonly string[]): Promise<Inspected> {
  const env = { ...process.env, FORCE_COLOR: "0" };
  const child = spawn(process.execPath, [bin, ...args, "--inspect-port", "0"], { cwd: root, env });
  onTestFinished(() => void child.kill("SIGKILL"));
  const url = await new Promise<string>((resolve, reject) => {
    let stderr = "";
    child.on("close", () => reject(new Error(stderr)));
    child.stderr.on("data", (more: Buffer) => {
      const [found] = /ws:\S+(?=\s)/.exec((stderr += more.toString())) ?? [];
      if (found !== undefined) resolve(found);
    });
  });
  const socket = new WebSocket(url);
  const messages = new EventEmitter();
  socket.on("message", (data: Buffer) => {
    const { id, method, params, result, error } = JSON.parse(data.toString()) as Record<string, unknown>;
    if (error === undefined) messages.emit(String(method ?? id), params ?? result);
    else messages.emit("error", new Error(JSON.stringify(error)));
  });
  socket.on("close", () => messages.emit("Debugger.paused", { callFrames: [] }));
  const pauses = on(messages, "Debugger.paused");
  const scripts = new Map<string, Debugger.ScriptParsedEventDataType>();
  const printed: string[] = [];
  messages.on("Debugger.scriptParsed", (script: Debugger.ScriptParsedEventDataType) =>
    scripts.set(script.scriptId, script),
  );
  messages.on("Runtime.consoleAPICalled", (call: Runtime.ConsoleAPICalledEventDataType) =>
    printed.push(String(call.args.at(-1)?.value)),
  );
  let id = 0;
  async function send<Result>(method: string, params: object = {}): Promise<Result> {
    socket.send(JSON.stringify({ id: ++id, method, params }));
    return (await once(messages, String(id)))[0] as Result;
  }
  await once(socket, "open");
  await send("Runtime.enable");
  await send("Debugger.enable");
  await send("Debugger.setAsyncCallStackDepth", { maxDepth: 32 });
  await send("Runtime.runIfWaitingForDebugger");
  return {
    child,
    url,
    scripts,
    printed,
    send,
    stdout: text(child.stdout),
    async paused() {
      const [{ callFrames }] = (await pauses.next()).value as [Debugger.PausedEventDataType];
      if (callFrames[0] === undefined) throw new Error("the run ended without a pause");
      return callFrames[0];
    },
    async evaluate({ callFrameId }, expression) {
      const params = { callFrameId, expression, returnByValue: true };
      return (await send<Debugger.EvaluateOnCallFrameReturnType>("Debugger.evaluateOnCallFrame", params))
        .result.value as unknown;
    },
  };
}
