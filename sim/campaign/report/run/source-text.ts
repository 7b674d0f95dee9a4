/** Renders the source lines of an explanation for the terminal. */
import { posix } from "node:path";
import type { StoryStep } from "../../explain/causal-past.ts";
import type { SourceNote, StepSource } from "../../explain/step-source.ts";
import type { Page } from "../text/page.ts";
import { visible } from "../text/visible.ts";

export const shortPlace = ({ file, line }: SourceNote): string => `${posix.basename(file)}:${line}`;

/** A step's line, and the first line of a checkout's change that ran in the step. */
export function stepPlace(source: StepSource): string {
  const { changed = [] } = source;
  const [own, first] = [shortPlace(source), changed[0]];
  if (first === undefined) return own;
  return changed.some((note) => shortPlace(note) === own)
    ? `${own}, changed`
    : `${own}; changed: ${shortPlace(first)}`;
}

const noteText = ({ file, line, text }: SourceNote): string => visible(`${file}:${line}: ${text}`);

/** Lists what the policy's code did in each step. Steps of one handler run share an entry. */
export function stepCodeLines(steps: readonly { readonly step: StoryStep }[], { style }: Page): string[] {
  const eventsByCode = new Map<string, string[]>();
  for (const { event, machine, timeUs, source } of steps.map(({ step }) => step)) {
    if (source === undefined) continue;
    const names = new Set(source.functions.map((note) => note.function ?? "the top level"));
    const changed = source.changed?.map((note) => `changed: ${noteText(note)}`) ?? [];
    const notes = new Set([...changed, ...[...source.conditions, ...source.effects].map(noteText)]);
    const what = names.size === 0 ? "repeats a request" : `runs ${[...names].join(", ")}`;
    const code = [visible(`${machine} at ${timeUs / 1000} ms ${what}`), ...notes];
    const key = code.join("\n    ");
    eventsByCode.set(key, [...(eventsByCode.get(key) ?? []), `#${event}`]);
  }
  return [
    "",
    style.strong("The policy's code in these steps (replay --break-at N stops a debugger in event #N):"),
    ...[...eventsByCode].flatMap(([code, events]) => `  ${events.join(", ")}: ${code}`.split("\n")),
  ];
}
