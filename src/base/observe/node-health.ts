/** Pure functions that update a peer's health entry after a successful or failed ping. */
import type { NodeInfo, NodeStatus } from "../state.ts";

/** How many consecutive pings must succeed or fail before a peer's status changes. */
export interface HealthThresholds {
  /** The number of failed pings after which a healthy node is degraded. */
  readonly degradedAfter: number;
  /** The number of failed pings after which a node is unhealthy. */
  readonly unhealthyAfter: number;
  /**
   * The number of failed pings after which a node is suspected to be down, so that another node takes over
   * its keys.
   */
  readonly suspectedAfter: number;
  /**
   * The number of successful pings after which a node is healthy again. With a value above 1, a node that
   * loses every other ping stays unhealthy.
   */
  readonly healthyAfter: number;
}

export const DEFAULT_HEALTH: HealthThresholds = {
  degradedAfter: 1,
  unhealthyAfter: 4,
  suspectedAfter: 2,
  healthyAfter: 2,
};

export interface NodeHealth {
  readonly recordSuccess: (node: NodeInfo, latencyMs: number, wallMs: number) => NodeInfo;
  readonly recordError: (node: NodeInfo, error: string, wallMs: number) => NodeInfo;
}

export function createNodeHealth(thresholds: HealthThresholds): NodeHealth {
  return {
    recordSuccess(node, latencyMs, wallMs) {
      const { avgLatencyMs } = node;
      const consecutiveAnswers = node.consecutiveAnswers + 1;
      const isHealthy = node.status === "healthy" || consecutiveAnswers >= thresholds.healthyAfter;
      // The fields are listed because a spread is several times slower, and this runs for every ping.
      return {
        id: node.id,
        status: isHealthy ? "healthy" : "degraded",
        isSuspected: false,
        consecutiveErrors: 0,
        consecutiveAnswers,
        lastLatencyMs: latencyMs,
        avgLatencyMs: avgLatencyMs === undefined ? latencyMs : (avgLatencyMs + latencyMs) / 2,
        lastSeenMs: wallMs,
        lastError: node.lastError,
        lastErrorMs: node.lastErrorMs,
      };
    },
    recordError(node, error, wallMs) {
      const consecutiveErrors = node.consecutiveErrors + 1;
      return {
        id: node.id,
        status: statusAfterErrors(node.status, consecutiveErrors, thresholds),
        isSuspected: consecutiveErrors >= thresholds.suspectedAfter,
        consecutiveErrors,
        consecutiveAnswers: 0,
        lastLatencyMs: node.lastLatencyMs,
        avgLatencyMs: node.avgLatencyMs,
        lastSeenMs: node.lastSeenMs,
        lastError: error,
        lastErrorMs: wallMs,
      };
    },
  };
}

export function statusAfterErrors(
  status: NodeStatus,
  errors: number,
  { degradedAfter, unhealthyAfter }: HealthThresholds,
): NodeStatus {
  if (errors >= unhealthyAfter) return "unhealthy";
  return errors >= degradedAfter ? "degraded" : status;
}
