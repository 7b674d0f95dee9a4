import type { PolicyKit } from "../../replication/policy-kit.ts";
import { createTicker } from "../../replication/ticker.ts";

const POLL_MS = 5;
/** A hung disk must not keep a node from leaving. */
const FINISH_MS_MAX = 500;

/**
 * Takes a primary out of service before its node stops. It first finishes the work that it has begun, and
 * holds new requests meanwhile. Once it is `retired`, it redirects all requests and acknowledges no write.
 */
export class Retirement {
  stage: "serving" | "finishing" | "retired" = "serving";
  /** The held requests. If they were dropped, the node might stop before their senders repeat them. */
  readonly waiting: (() => void)[] = [];
  private readonly kit: PolicyKit;
  private finished: Promise<void> | null = null;

  constructor(kit: PolicyKit) {
    this.kit = kit;
  }

  /** Resolves when the primary has retired, or its node has stopped. */
  begin(isBusy: () => boolean): Promise<void> {
    return (this.finished ??= new Promise((resolve) => {
      let waitedMs = 0;
      const keepsWaiting = (): boolean => {
        if (isBusy() && (waitedMs += POLL_MS) <= FINISH_MS_MAX) return true;
        this.stage = "retired";
        for (const serve of this.waiting.splice(0)) serve();
        resolve();
        return false;
      };
      this.stage = "finishing";
      if (!keepsWaiting()) return;
      const ticker = createTicker(this.kit.clock, POLL_MS, keepsWaiting);
      ticker.start();
      this.kit.onStop(() => {
        ticker.stop();
        resolve();
      });
    }));
  }
}
