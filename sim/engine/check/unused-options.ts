import type { CheckRecordingOptions } from "./checked-recording.ts";
import { listed } from "./wording.ts";

const FLAGS = {
  "--model": ({ model }) => model,
  "--initial": ({ initial }) => initial,
  "--keys": ({ keys }) => keys,
  "--nil": ({ dialect }) => dialect?.nilRead,
  "--failed-cas": ({ dialect }) => dialect?.failedCas,
  "--misses": ({ misses }) => misses,
  "--skew": ({ clockSkewMs }) => clockSkewMs,
  "--steps": ({ stepsMax }) => stepsMax,
  "--overdraft": ({ allowsOverdraft }) => allowsOverdraft || undefined,
} satisfies Record<string, (options: CheckRecordingOptions) => unknown>;

export type Flag = keyof typeof FLAGS;

/**
 * Returns a note on the given options that a checker does not use. They are not an error, because a folder
 * may mix kinds of history.
 */
export function unusedOptionNotes(options: CheckRecordingOptions, used: readonly Flag[]): string[] {
  const unused = (Object.keys(FLAGS) as Flag[]).filter(
    (flag) => !used.includes(flag) && FLAGS[flag](options) !== undefined,
  );
  if (unused.length === 0) return [];
  return [`${listed(unused)} ${unused.length === 1 ? "has" : "have"} no effect on this kind of history.`];
}
