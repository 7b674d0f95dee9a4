/**
 * Writes learned links (references to values in earlier responses) into a request file, so that
 * `record --send` need not guess.
 */
import { isMap, isScalar, isSeq, parseDocument, visit } from "yaml";
import type { LearnedLink } from "../workloads/generated-workload.ts";
import { templateOf } from "../workloads/recorded/replay/template.ts";
import { parseScript } from "../workloads/recorded/script/script-file.ts";
import { PLACEHOLDER, placeholdersIn, type RecordedValues } from "../workloads/recorded/script/script.ts";

interface RequestFile {
  readonly text: string;
  /** The private recorded values, by step name. */
  readonly values: ReadonlyMap<string, RecordedValues>;
}

const placeholderFor = ({ source, path, as }: LearnedLink): string =>
  `{{${[source, ...path].join(".")}${as === undefined ? "" : `|${as}`}}}`;

/**
 * Replaces recorded values with `{{step.path}}` references to earlier responses, preserving comments and all
 * other values.
 */
export function withLinks(file: RequestFile, links: readonly LearnedLink[]): RequestFile {
  const document = parseDocument(file.text, { stringKeys: true, schema: "failsafe" });
  const entries = ["signIn", "requests", "signOut"]
    .map((key) => document.get(key))
    .flatMap((list) => (isSeq(list) ? list.items : []));
  const values = new Map(file.values);
  for (const [at, step] of parseScript(file.text).entries()) {
    const entry = entries[at];
    const own = links.filter((link) => link.step === step.name);
    if (own.length === 0 || !isMap(entry)) continue;
    const bySlot = new Map(own.map((link) => [link.slot, placeholderFor(link)]));
    const placeholders = placeholdersIn(step);
    const recorded = values.get(step.name)?.slice();
    const replacements = new Map<string, string | undefined>();
    let position = 0;
    for (const { key, place, content } of templateOf(step).slots) {
      const link = bySlot.get(key);
      if (content.kind !== "literal") {
        const text = placeholders.shift() ?? "";
        // Leave a placeholder unchanged if it occurs twice and would get two different references.
        replacements.set(text, replacements.has(text) && replacements.get(text) !== link ? undefined : link);
        position++;
        continue;
      }
      const constant = entry.getIn([step.encoding, ...place.path], true);
      if (link === undefined || !isScalar(constant)) continue;
      Object.assign(constant, { value: link, type: "QUOTE_DOUBLE" });
      // Save the replaced constant at this position, since recorded values are matched to placeholders by
      // position.
      recorded?.splice(position++, 0, content.value);
    }
    visit(entry, {
      Scalar(_, node) {
        if (typeof node.value === "string")
          node.value = node.value.replaceAll(
            PLACEHOLDER,
            (all, text: string) => replacements.get(text) ?? all,
          );
      },
    });
    if (recorded !== undefined) values.set(step.name, recorded);
  }
  return { text: document.toString({ lineWidth: 0 }), values };
}
