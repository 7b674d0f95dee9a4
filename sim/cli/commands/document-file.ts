import { visible } from "../../campaign/report/text/visible.ts";
import type { CampaignDocument } from "../../campaign/search/document/document.ts";
import { DocumentError, readDocument } from "../../campaign/search/document/load-document.ts";
import { UsageError } from "../usage-error.ts";

/** Reads a report. Throws a UsageError if the file is not a report. */
export function documentIn(file: string): CampaignDocument {
  try {
    return readDocument(file);
  } catch (error) {
    if (error instanceof DocumentError) throw new UsageError([visible(error.message)]);
    throw error;
  }
}
