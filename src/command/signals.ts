/**
 * Signals within this time count as one. After Ctrl+C a program that npm has started hears it from the terminal and from npm,
 * and systemd signals all processes of a unit, of which npm is one.
 */
const SAME_MS = 1000;

/** Resolves with the signal that tells the process to end. The same signal later ends the process at once. */
export function whenSignalled(process: Pick<NodeJS.Process, "on" | "off">): Promise<NodeJS.Signals> {
  return new Promise((resolve) => {
    for (const signal of ["SIGTERM", "SIGINT"] as const) {
      const hear = (): void => {
        resolve(signal);
        setTimeout(() => process.off(signal, hear), SAME_MS).unref();
      };
      process.on(signal, hear);
    }
  });
}
