/**
 * Whether messages of background work stay within their sizes. A larger one does no harm in a small cluster. With many records it
 * stalls both nodes, or is too large to be sent.
 */
import { DEPTH_MAX } from "../../../src/base/tree-path.ts";
import { SIZES, type Sizes } from "../../../src/base/sizes.ts";
import type { Message } from "../../../src/base/messages.ts";
import type { Plan } from "../../engine/contract/plan.ts";

/** The size that limits a message, and how much of it the message has. */
function sizeOf(message: Message): readonly [keyof Sizes, number] | null {
  if (message.type === "tree") return ["rangesPerComparison", message.ranges.length];
  if (message.type === "fetch") return ["keysPerFetch", message.keys.length];
  if (message.type !== "tree-reply") return null;
  // The smallest ranges cannot be split.
  const counts = message.branches.map(({ depth, held }) => (depth < DEPTH_MAX ? held.length : 0));
  return ["keysPerRange", Math.max(0, ...counts)];
}

export function oversized(
  from: string,
  message: Message,
  { thresholds }: Pick<Plan, "thresholds">,
): string | null {
  const size = sizeOf(message);
  if (size === null) return null;
  const [name, count] = size;
  const max = thresholds?.[name] ?? SIZES[name];
  return count > max ? `${name} is ${max}, and a "${message.type}" of ${from} had ${count}` : null;
}
