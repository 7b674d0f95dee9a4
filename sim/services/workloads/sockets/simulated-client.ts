import { type Cause, operationCause } from "../../../engine/kernel/cause.ts";
import type { Kernel } from "../../../engine/kernel/kernel.ts";
import type { LiveCall } from "../../calls/live-call.ts";
import type { Effect } from "../../stores/effect.ts";
import { globalObjectOf } from "../../nodejs/global-object.ts";
import { simulatorFile } from "../../nodejs/host/paths.ts";
import type { ModuleClass } from "../../nodejs/program/common-modules.ts";
import type { StartedInstance } from "../../nodejs/start-instance.ts";
import { HANDSHAKE } from "./methods.ts";
import { SocketClient } from "./socket-client.ts";

export interface SocketRun {
  readonly kernel: Kernel;
  /** The kernel's scheduling lane for the client machine. */
  readonly lane: number;
  /**
   * The decoded calls. Empty unless the plan itself requires decoding, so that a replay waits exactly as long
   * as the original run.
   */
  readonly calls: () => readonly LiveCall[];
  readonly pushes: Effect[] | undefined;
}

const QUIET_MS = 50;
/**
 * Limits the wait for the server's calls to finish, because a call such as a blocking stream read may never
 * return.
 */
const SETTLE_MS_MAX = 1000;

export function simulatedSocketClient(
  instance: StartedInstance,
  { kernel, lane, calls, pushes }: SocketRun,
): SocketClient {
  const global = globalObjectOf(instance) as typeof globalThis;
  const handshakes = new WeakMap<Cause, Cause>();
  const enter = (cause: Cause): Promise<void> =>
    new Promise((done) => void kernel.schedule(kernel.nowUs, 0, lane, cause, () => instance.enter(done)));
  return new SocketClient({
    global,
    pushes,
    require: (instance.builtIn("module") as ModuleClass).createRequire(simulatorFile("package.json")),
    async settle() {
      const [{ label }, fromUs] = [kernel.cause, kernel.nowUs - QUIET_MS * 1000];
      const isUnderWay = ({ activity, sentAt, end, from, to }: LiveCall): boolean =>
        activity === label &&
        sentAt.timeUs >= fromUs &&
        ![from, to].includes(instance.machine.id) &&
        (end?.at.timeUs ?? Infinity) > kernel.nowUs - (QUIET_MS / 2) * 1000;
      do await new Promise((done) => void global.setTimeout(done, QUIET_MS));
      while (kernel.nowUs - fromUs < SETTLE_MS_MAX * 1000 && calls().some(isUnderWay));
    },
    async aside(work) {
      const own = kernel.cause;
      if (!handshakes.has(own)) handshakes.set(own, operationCause(own.label + HANDSHAKE));
      await enter(handshakes.get(own) as Cause);
      return work().finally(() => enter(own));
    },
  });
}
