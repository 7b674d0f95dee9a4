/** The user's code around the lines that made calls, without the secrets that are written in it. */
import { linesWithoutSecrets } from "../../../../services/calls/source-secrets.ts";
import type { RecordedCalls } from "../../../../engine/contract/call.ts";
import { shortened } from "../../../../engine/text/shortened.ts";
import { LINES_AROUND, type PagePrograms } from "../../page/calls/payload.ts";

/** Minified code has one line. */
const LINE_LENGTH_MAX = 240;

export function sourceExcerpts({ calls, hideSecrets }: RecordedCalls): PagePrograms["sources"] {
  if (hideSecrets === undefined) return {};
  const wanted = new Map<string, Set<number>>();
  for (const { file, line } of calls.flatMap(({ stack }) => stack))
    wanted.set(file, (wanted.get(file) ?? new Set<number>()).add(line));
  return Object.fromEntries(
    [...wanted].map(([file, [...numbers]]) => {
      const lines = linesWithoutSecrets(file, hideSecrets)
        .map((text, index) => [index + 1, shortened(text, LINE_LENGTH_MAX)] as const)
        .filter(([line]) => numbers.some((each) => Math.abs(each - line) <= LINES_AROUND));
      return [file, Object.fromEntries(lines)];
    }),
  );
}
