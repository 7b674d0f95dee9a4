import type { ShownCycle } from "./transaction-report.ts";

/** Explains each edge of a cycle in one sentence. The last sentence states the contradiction. */
export function cycleSentences({ steps }: Pick<ShownCycle, "steps">): string[] {
  return steps.map(({ from, to, reason }, place) => {
    const isLast = place === steps.length - 1;
    const but = isLast && steps.length > 1 ? "But " : "";
    return `${but}${from} comes before ${to}, because ${reason}${isLast ? ": a contradiction." : "."}`;
  });
}
