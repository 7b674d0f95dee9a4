import type { Socket as RealSocket } from "node:net";
import type { Socket } from "../../engine/world/sockets/port.ts";

/** Runs code of the simulated network that something real has caused. */
export type Act = (work: () => void) => void;

/** Observes the bytes of one connection, as the machine of the process sees them. */
export interface MessageTap {
  sent(bytes: Uint8Array): void;
  received(bytes: Uint8Array): void;
}

/**
 * Joins a connection of a process with one of the simulated network, so that all bytes take the time and the
 * risks of that network.
 */
export function carry(real: RealSocket, simulated: Socket, act: Act, tap?: MessageTap): void {
  let isOver = false;
  const over = (): void => {
    isOver = true;
  };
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
      // If both sides have ended it, the simulated one may still have something to deliver.
      if (isOver || (real.readableEnded && real.writableFinished)) return;
      over();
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
      over();
      if (problem === null) real.destroySoon();
      else real.resetAndDestroy();
    },
  });
  real.resume();
}
