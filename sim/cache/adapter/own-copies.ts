/**
 * Reads the replicas of a policy that keeps its data outside `kit.store`, and exposes it through `copyOf`.
 */
import { namedKeyOf } from "../../../src/base/key-names.ts";
import type { PolicyNode } from "../../../src/index.ts";
import type { Values } from "../../../src/storage/store/serializer.ts";
import { decodeStored } from "../../../src/storage/store/stored-value.ts";
import type { ReplicaEntry } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { compareTexts, memoized } from "../../engine/kernel/collections.ts";
import { storedKeyOf } from "./protocols.ts";
import { tryOr } from "../../engine/kernel/try-or.ts";

/**
 * The values that any node was asked to store, by key. This is needed because `copyOf` cannot list keys, and
 * a script's plan has none.
 */
const writtenByPlan = new WeakMap<Plan, Map<string, Set<string>>>();

/** The stored keys that any node has been asked to write so far, in the order of their first writes. */
export const writtenKeysOf = (plan: Plan): Iterable<string> => writtenByPlan.get(plan)?.keys() ?? [];

export function notingWrites(node: PolicyNode, plan: Plan): PolicyNode {
  if (node.copyOf === undefined) return node;
  const written = memoized(writtenByPlan, plan, () => new Map<string, Set<string>>());
  function noted({ key }: { readonly key: string }, value: string): string {
    memoized(written, key, () => new Set<string>()).add(value);
    return value;
  }
  const fill = node.fill?.bind(node);
  const compareAndSet = node.compareAndSet?.bind(node);
  return {
    ...node,
    set: (operation, value, ...rest) => node.set(operation, noted(operation, value), ...rest),
    ...(fill && { fill: (operation, value, ...rest) => fill(operation, noted(operation, value), ...rest) }),
    ...(compareAndSet && {
      compareAndSet: (operation, expected, value, ...rest) =>
        compareAndSet(operation, expected, noted(operation, value), ...rest),
    }),
  };
}

/** Returns the node's replica entries, or null if the policy has no `copyOf`. */
export function ownCopiesOf(
  node: PolicyNode | undefined,
  plan: Plan,
  { decode }: Pick<Values, "decode">,
): ReplicaEntry[] | null {
  if (node?.copyOf === undefined || plan.protocol === "groups") return null;
  const entries = [...(writtenByPlan.get(plan) ?? [])].flatMap(([stored, written]): ReplicaEntry[] => {
    const key = namedKeyOf(stored)?.key;
    if (key === undefined || storedKeyOf(plan, key) !== stored) return [];
    // A key whose `copyOf` throws is left out. `replay --state` shows the error.
    const copy = tryOr(() => readCopy(node, stored, written), null);
    if (copy === null) return [];
    const { text, values } = copy;
    const [value] = values;
    // Compare only the value if it can be identified. Other fields, such as an arrival time, may legitimately
    // differ between nodes.
    return value !== undefined && values.size === 1
      ? [{ key, fingerprint: value, value: decode<string>(decodeStored(value).json ?? "null") }]
      : [{ key, fingerprint: text, value: text, isOpaque: true }];
  });
  return entries.sort((a, b) => compareTexts(a.key, b.key));
}

interface Copy {
  readonly text: string;
  readonly values: ReadonlySet<string>;
}

/** Reads a key's copy, or returns null for a missing key or tombstone. */
function readCopy(node: PolicyNode, key: string, written: ReadonlySet<string>): Copy | null {
  const copy = node.copyOf?.(key) ?? null;
  if (copy === null || (typeof copy === "object" && "value" in copy && copy.value === null)) return null;
  return describeCopy(copy, written);
}

/** Returns a copy as JSON with sorted fields, and the written values that it contains. */
function describeCopy(copy: unknown, written: ReadonlySet<string>): Copy {
  const values = new Set<string>();
  const text = JSON.stringify(copy, (_name, part: unknown) => {
    if (typeof part === "string" && written.has(part)) values.add(part);
    if (typeof part === "bigint") return String(part);
    if (typeof part !== "object" || part === null || Array.isArray(part)) return part;
    if (part instanceof Set)
      return [...(part as Set<unknown>)].sort((a, b) => compareTexts(String(a), String(b)));
    const fields: [unknown, unknown][] =
      part instanceof Map ? [...(part as Map<unknown, unknown>)] : Object.entries(part);
    return Object.fromEntries(fields.sort(([a], [b]) => compareTexts(String(a), String(b)))) as unknown;
  });
  return { text, values };
}
