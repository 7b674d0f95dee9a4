import type { Attempts } from "./attempts.ts";

const KEEP_MS = [0, 100, 500, 1000, 2000, 5000, 10_000, 20_000, 60_000] as const;

/**
 * Removes the phase in which a quorum must make progress, or else shortens the fault that stays active during
 * it. The time limit for progress does not change.
 */
export async function shortenQuorumPhase(attempts: Attempts): Promise<void> {
  const { plan } = attempts;
  if (plan.progress?.keepMs === undefined) return;
  const { keepMs, limitMs } = plan.progress;
  if (await attempts.attempt({ ...plan, progress: { limitMs } })) return;
  for (let times = KEEP_MS.filter((ms) => ms < keepMs); times.length > 0;) {
    const middle = (times.length - 1) >> 1;
    const isKept = await attempts.attempt({ ...plan, progress: { limitMs, keepMs: times[middle] ?? 0 } });
    times = isKept ? times.slice(0, middle) : times.slice(middle + 1);
  }
}
