/** Several short stories in one fuzzer. A failure says what was done in its story. */
import { problemOf } from "../../workload/api/api-call.ts";

/** A report names so many of the last steps. */
const STEPS_MAX = 40;

/**
 * Returns what is wrong, or null.
 *
 * @param story notes each step in its trail, and throws what is wrong
 */
export async function runStories(
  subject: string,
  count: number,
  story: (trail: string[]) => void | Promise<void>,
): Promise<string | null> {
  for (let number = 0; number < count; number++) {
    const trail: string[] = [];
    try {
      await story(trail);
    } catch (error) {
      return `${subject} went through [${trail.slice(-STEPS_MAX).join("; ")}], and ${problemOf(error)}`;
    }
  }
  return null;
}
