/** Finds replicas that lack a value. A read cannot show that, because it succeeds with the other copies. */
import { nodesOf } from "../../base/configuration.ts";
import { recordsOf } from "../../base/state.ts";
import { entryOf } from "../held-values.ts";
import { type PageSource, readEntry, surveyVersions } from "./cluster-values.ts";

export interface MissingCopies {
  /** The members that lack values, with the number of those values. */
  readonly counts: ReadonlyMap<string, number>;
  /** The members that did not respond or were still catching up. */
  readonly unchecked: ReadonlySet<string>;
}

/**
 * @param marginMs values that expire within this time are ignored
 * @throws UnavailableError if too few members respond
 */
export async function findMissingCopies(source: PageSource, marginMs: number): Promise<MissingCopies> {
  const { node, generationOf } = source;
  const { membership, clock } = node;
  const counts = new Map<string, number>();
  const unchecked = new Set<string>();

  async function readPage(from: number): Promise<{ lacking: Map<string, string[]>; next: number | null }> {
    const { versionsAt, current, keys, next } = await surveyVersions(source, from);
    for (const name of nodesOf(membership.configuration)) if (!current.includes(name)) unchecked.add(name);
    const lacking = new Map<string, string[]>();
    for (const key of keys) {
      const names = membership.ownersOf(key).filter((name) => versionsAt.get(name)?.has(key) === false);
      if (names.length > 0) lacking.set(key, names);
    }
    return { lacking, next };
  }

  for (let from: number | null = 0; from !== null;) {
    const first = await readPage(from);
    // A write in progress makes replicas differ briefly, so a copy counts only if it is missing twice.
    const second: typeof first = first.lacking.size === 0 ? first : await readPage(from);
    for (const [key, names] of second.lacking) {
      if (!first.lacking.has(key)) continue;
      const local = recordsOf(node.state).get(key);
      const entry = await (local?.value ? entryOf(node, local, generationOf) : readEntry(source, key));
      if (entry === null || entry.untilMs <= clock.now().wallMs + marginMs) continue;
      for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
    }
    const end = Math.min(first.next ?? Infinity, second.next ?? Infinity);
    from = end === Infinity ? null : end;
  }
  return { counts, unchecked };
}
