import { stripVTControlCharacters } from "node:util";
import type { Assertion, Fact, LogLine } from "../../engine/contract/program-reports.ts";
import { gistOf } from "../../engine/text/gist.ts";
import type { Secrets } from "../../engine/text/secrets.ts";
import type { JournalNote } from "../../engine/world/machines/machine-env.ts";

/** The name by which a fault aims at a fact, an assertion or a log line. */
export function notedStep({ type, data }: JournalNote, secrets: Secrets): string | undefined {
  if (type === "fact") return `fact ${(data as Fact).name}`;
  if (type === "assertion") return `assertion ${(data as Assertion).message}`;
  if (type !== "stdout" && type !== "stderr") return undefined;
  return `log ${secrets.hide(gistOf(stripVTControlCharacters((data as LogLine).text)))}`.trim();
}
