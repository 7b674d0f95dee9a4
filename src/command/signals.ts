/**
 * Signals within this time count as one, because under npm each arrives twice: from the terminal or systemd,
 * and from npm.
 */
const DUPLICATE_SIGNAL_MS = 1000;

/**
 * Resolves with the first SIGTERM or SIGINT. If the same signal arrives again later, it ends the process
 * immediately.
 */
export function whenSignalled(process: Pick<NodeJS.Process, "on" | "off">): Promise<NodeJS.Signals> {
  return new Promise((resolve) => {
    for (const signal of ["SIGTERM", "SIGINT"] as const) {
      const hear = (): void => {
        resolve(signal);
        setTimeout(() => process.off(signal, hear), DUPLICATE_SIGNAL_MS).unref();
      };
      process.on(signal, hear);
    }
  });
}
