import { compareVersions, formatVersion, type Version } from "../../../src/base/version.ts";
import { ask, type SeenNode } from "./cluster-view.ts";

/** A replica backs its own near copies, so it makes none of a version that it has replaced. Null if it has not. */
export function copiesOutdated(self: SeenNode, key: string, version: Version): string | null {
  const vote = ask(self, ({ voteOn }) => voteOn?.(key));
  if (vote === null || vote.record === null || !vote.owners.nodes.includes(self.id)) return null;
  if (compareVersions(vote.record.version, version) <= 0) return null;
  const [copied, held] = [version, vote.record.version].map(formatVersion);
  return `${self.id} made a near copy of ${copied} of "${key}", though it held ${held}`;
}
