/** A primary gets the requests of several runs of a node: late, twice, and in any order. It carries out each of them once at most. */
import { createRequestLedger } from "../../../../src/policies/primary/request-ledger.ts";
import type { RandomInt } from "../harness/random.ts";

const REQUESTS = 60;

/** Returns what is wrong, or null. */
export function checkRepeatedRequests(pick: RandomInt): string | null {
  const ledger = createRequestLedger<{ readonly name: string }>();
  const latest = new Map<string, { life: number; oldestOpen: number }>();
  const done = new Set<string>();
  for (let step = 0; step < REQUESTS; step++) {
    const from = pick(4) === 0 ? "a" : "b";
    const life = 1 + pick(1 + Math.floor(step / 20));
    const number = 1 + pick(6);
    const oldestOpen = pick(6) === 0 ? 1 + pick(number) : 1;
    const name = `request ${number} of run ${life} of ${from}`;
    const before = latest.get(from);
    const run = before !== undefined && before.life >= life ? before : { life, oldestOpen };
    latest.set(from, run);
    if (run.life === life) run.oldestOpen = Math.max(run.oldestOpen, oldestOpen);
    const isOver = life < run.life || number < run.oldestOpen;
    const expected = isOver ? "over" : done.has(name) ? name : "fresh";
    const known = ledger.look(from, life, { number, oldestOpen, attempt: 1 });
    const found = typeof known === "string" ? known : known.name;
    if (found !== expected) return `a primary took ${name} for "${found}", and not for "${expected}"`;
    // The outcome of a request may come when its run is over.
    ledger.note(from, life, number, { name });
    done.add(name);
  }
  return null;
}
