/** The defaults that a node takes from its machine: randomness and the host name. */
import { hostname } from "node:os";
import { nodeCrypto } from "../base/lazy-builtins.ts";

const STEPS = 0x1_0000_0000_0000 - 1;

/**
 * Returns a cryptographically secure random number in [0, 1). The handshake's nonces depend on it being
 * unpredictable.
 */
export function drawUnguessable(): number {
  return nodeCrypto().randomInt(STEPS) / STEPS;
}

export function machineName(): string {
  return hostname();
}
