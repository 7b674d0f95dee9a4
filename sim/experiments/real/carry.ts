import type { Socket as RealSocket } from "node:net";
import type { Socket } from "../../engine/world/sockets/port.ts";

/**
 * Runs a function as an event of the simulation, in reaction to something that happened in a real process.
 */
export type RunAsEvent = (work: () => void) => void;

/** Observes the bytes that a real process sends and receives on one connection. */
export interface MessageTap {
  sent(bytes: Uint8Array): void;
  received(bytes: Uint8Array): void;
}

/**
 * Pipes a real socket to a simulated one and back, so that all bytes are subject to the simulated network's
 * delays and faults.
 */
export function carry(real: RealSocket, simulated: Socket, act: RunAsEvent, tap?: MessageTap): void {
  let isOver = false;
  real.on("data", (bytes) =>
    act(() => {
      if (isOver) return;
      simulated.write(bytes);
      tap?.sent(bytes);
      if (simulated.waitingBytes > 0) real.pause();
    }),
  );
  real.on("end", () => act(() => simulated.end()));
  real.on("error", () => {});
  real.on("close", () =>
    act(() => {
      // Do not reset after a clean close in both directions, because the simulated socket may still have
      // bytes to deliver.
      if (isOver || (real.readableEnded && real.writableFinished)) return;
      isOver = true;
      simulated.reset();
    }),
  );
  real.on("drain", () => act(() => simulated.resume()));
  simulated.open({
    bytes(bytes) {
      if (!real.write(bytes)) simulated.pause();
      tap?.received(bytes);
    },
    drained: () => void real.resume(),
    ended: () => void real.end(),
    closed(problem) {
      isOver = true;
      if (problem === null) real.destroySoon();
      else real.resetAndDestroy();
    },
  });
  real.resume();
}
