/** What a node takes from the machine that it runs on, where its options say nothing else. */
import { randomInt } from "node:crypto";
import { hostname } from "node:os";

const STEPS = 0x1_0000_0000_0000 - 1;

/** Uniform in [0, 1), and nobody can guess it: proofs of the secret rest on that. */
export function drawUnguessable(): number {
  return randomInt(STEPS) / STEPS;
}

export function machineName(): string {
  return hostname();
}

/** Writes to the output of the program. */
export function warn(message: string): void {
  process.emitWarning(message, { type: "ClusterWarning" });
}
