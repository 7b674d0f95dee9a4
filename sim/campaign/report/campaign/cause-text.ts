import type { FindingStory } from "../../search/diagnosis.ts";

/** Why it happens, where, and which rule it breaks. What is not certain says so. */
export function causeSentences({ explanation, source, isCertain, rule }: FindingStory): string[] {
  const line = source === null ? null : `${source.file}:${source.line}`;
  return [
    ...(explanation === null ? [] : [isCertain ? explanation : `Likely cause: ${explanation}`]),
    ...(line === null
      ? []
      : [isCertain || explanation !== null ? `At ${line}.` : `The nearest line is ${line}.`]),
    ...(rule === undefined ? [] : [`Rule: ${rule}.`]),
  ];
}

/** The same with the notes, of which those of a built-in check name the line already. */
export function causeWithNotes(story: FindingStory): string[] {
  const isInNotes = (text: string): boolean => story.notes.some((note) => note.startsWith(text.slice(0, -1)));
  return [...causeSentences(story).filter((text) => !isInNotes(text)), ...story.notes];
}
