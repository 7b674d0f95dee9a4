import type { FindingStory } from "../../search/diagnosis.ts";

/** Why it happens, and where. What is not certain says so. */
export function causeSentences({ explanation, source, isCertain }: FindingStory): string[] {
  const line = source === null ? null : `${source.file}:${source.line}`;
  return [
    ...(explanation === null ? [] : [isCertain ? explanation : `Likely cause: ${explanation}`]),
    ...(line === null
      ? []
      : [isCertain || explanation !== null ? `At ${line}.` : `The nearest line is ${line}.`]),
  ];
}
