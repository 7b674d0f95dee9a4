import type { Kernel } from "../../kernel/kernel.ts";

/**
 * Linux repeats a connection request after a second, then after twice as long each time, and gives up after
 * this long.
 */
const KNOCK_US = 1_000_000;
const KNOCKING_US = 127_000_000;

/**
 * Sends a connection request now, and repeats it until somebody answers.
 *
 * @param lane of the machine that connects; the requests end if it crashes
 * @param isWanted returns false once the program has given up
 * @returns a function to call with the first answer
 */
export function keepKnocking(
  kernel: Kernel,
  lane: number,
  isWanted: () => boolean,
  knock: () => void,
  giveUp: () => void,
): () => void {
  const { cause, nowUs: begunUs } = kernel;
  let waitUs = KNOCK_US;
  let again = kernel.schedule(begunUs + waitUs, 0, lane, cause, knockAgain);

  function knockAgain(): void {
    if (!isWanted()) return;
    if (kernel.nowUs - begunUs >= KNOCKING_US) {
      giveUp();
      return;
    }
    waitUs *= 2;
    const dueUs = Math.min(kernel.nowUs + waitUs, begunUs + KNOCKING_US);
    again = kernel.schedule(dueUs, 0, lane, cause, knockAgain);
    knock();
  }

  knock();
  return () => void kernel.cancel(again);
}
