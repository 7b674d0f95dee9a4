/**
 * Describes broken invariants for readers who do not know their names. Each text continues a sentence that
 * begins with "under X, ...".
 */
const PLAIN_WORDS: Readonly<Partial<Record<string, string>>> = {
  "acknowledged-writes-survive": "an acknowledged write was lost",
  "no-resurrection": "a deleted value came back",
  "read-your-writes": "a client did not read its own write",
  "no-expired-hit": "a value was returned after it had expired",
  "monotonic-reads": "a client read a new value, and then the old one again",
  regular: "a read missed an acknowledged write",
  "monotonic-writes": "a client's writes were applied out of order",
  "writes-follow-reads": "a value came back that a client had seen and replaced",
  "no-thin-air": "a read found a value that was never written",
  linearizable: "the answers contradict each other",
  "replicas-converge": "replicas did not converge after the faults",
  "replication-factor": "a value has too few replicas",
  "spread-over-zones": "a value's replicas are in too few zones",
  "exclusive-locks": "two clients held the same lock",
  "members-agree": "machines disagree about who belongs to the cluster",
  "operations-end": "a client got no answer",
  "single-flight": "one value was loaded several times at once",
  "loads-are-stored": "loaded values were not kept",
  "audit-complete": "the audit log lacks an operation's start or end",
  "statistics-add-up": "a machine counted wrongly",
  "health-follows-history": "a machine was wrong about the health of a peer",
  bounds: "a machine kept more than its limit",
  "no-leftovers": "a machine leaked resources",
  "no-contradiction": "two machines contradict each other",
  "no-early-failures": "an operation was given up too early",
  "no-needless-waits": "an operation waited without need",
  "no-needless-messages": "nodes sent more than they needed to",
  excuses: "a policy gave up promises though nothing was wrong",
  "assertions-hold": "an assertion failed",
  "no-unhandled-rejection": "an error was not caught",
};

/** The invariants that newcomers understand best come first. */
export const easiestFirst: readonly string[] = Object.keys(PLAIN_WORDS);

/** @returns null for an invariant of the user, which only its author can describe */
export function plainWords(invariant: string): string | null {
  return Object.hasOwn(PLAIN_WORDS, invariant) ? (PLAIN_WORDS[invariant] ?? null) : null;
}
