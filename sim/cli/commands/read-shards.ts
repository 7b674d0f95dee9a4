import { visible } from "../../campaign/report/text/visible.ts";
import { DocumentError, readDocument } from "../../campaign/search/document/load-document.ts";
import {
  type NamedDocument,
  type RepeatedShard,
  type Shards,
  shardsOf,
} from "../../campaign/search/document/shards.ts";
import { UsageError } from "../usage-error.ts";

interface ReadShards {
  readonly shards: Shards;
  /** What the user should know of the files, a line for each. */
  readonly remarks: readonly string[];
}

/**
 * Reads the reports of shards. Files that a lost machine left half-written are remarks, as long as there is another
 * report. Throws a UsageError if the files are anything else than shards of one campaign.
 */
export function readShards(files: readonly string[]): ReadShards {
  const parts: NamedDocument[] = [];
  const remnants: string[] = [];
  try {
    for (const file of new Set(files)) {
      const read = documentOrRemnant(file);
      if (typeof read === "string") remnants.push(read);
      else parts.push({ file, document: read });
    }
    if (parts.length === 0 && remnants.length > 0) throw new UsageError(remnants);
    const shards = shardsOf(parts);
    return {
      shards,
      remarks: [...remnants, ...shards.repeats.map(repeatText), ...shards.parts.flatMap(interruptionText)],
    };
  } catch (error) {
    if (error instanceof DocumentError) throw new UsageError([visible(error.message)]);
    throw error;
  }
}

function documentOrRemnant(file: string) {
  try {
    return readDocument(file);
  } catch (error) {
    if (error instanceof DocumentError && error.isRemnant) return visible(error.message);
    throw error;
  }
}

function repeatText({ index, used, unused, isContradiction }: RepeatedShard): string {
  const difference = isContradiction
    ? ", with different results: was the code changed in between, or is a run not deterministic?"
    : "";
  return visible(`shard ${index} ran twice; this report has ${used.file}, not ${unused.file}${difference}`);
}

function interruptionText({ file, document }: NamedDocument): string[] {
  const { campaign, stoppedBy } = document;
  if (stoppedBy !== "signal") return [];
  return [visible(`shard ${campaign.shard?.index} was interrupted: ${file} has only its first results`)];
}
