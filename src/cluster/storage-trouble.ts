import type { Statistics } from "../base/observe/statistics.ts";
import type { Problem } from "./problems.ts";

/**
 * Adds a node's storage problems to the report that it is still starting, because the caller cannot subscribe
 * to its events yet.
 */
export function withStorageTrouble(problem: Problem, { disk, lastDiscard }: Statistics): Problem {
  const sentences = [problem.message];
  if (lastDiscard !== undefined) sentences.push(`The node discarded data: ${lastDiscard.detail}`);
  if (disk?.problem !== undefined) sentences.push(`It cannot write to its disk: ${disk.error}`);
  return { ...problem, message: sentences.join(". ") };
}
