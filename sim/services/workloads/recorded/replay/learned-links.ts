/**
 * Lists the request values that a replay took from earlier responses although the request file does not say
 * so.
 */
import type { LearnedLink } from "../../generated-workload.ts";
import { linkText, type RecordedStep } from "../script/script.ts";
import { linksOf, type Template, templateOf } from "./template.ts";

/** @param steps as written in the file @param templates after the replay, by step name */
export function learnedLinksOf(
  steps: readonly RecordedStep[],
  templates: ReadonlyMap<string, Template>,
): LearnedLink[] {
  const working = (name: string): Template | undefined =>
    templates.get(name)?.isRefused === true ? undefined : templates.get(name);
  return steps.flatMap((step, at) => {
    const learned = working(step.name);
    const { slots } = templateOf(step);
    return (learned === undefined ? [] : linksOf(learned)).flatMap(({ key, content }) => {
      const written = slots.find((slot) => slot.key === key)?.content;
      if (written === undefined || !steps.slice(0, at).some(({ name }) => name === content.step)) return [];
      // Do not report a new id source if the original create request failed, as the replay then just used
      // another row.
      const isCorrection =
        written.kind !== "link" ||
        (linkText(written) !== linkText(content) &&
          working(written.step) !== undefined &&
          working(content.step)?.isRead === false);
      return isCorrection
        ? { step: step.name, slot: key, source: content.step, path: content.path, as: content.as }
        : [];
    });
  });
}
