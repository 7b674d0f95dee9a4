import { expect, test } from "vitest";
import { withLinks } from "../../../sim/services/record/write-links.ts";
import { learnedLinksOf } from "../../../sim/services/workloads/recorded/replay/learned-links.ts";
import { templateOf } from "../../../sim/services/workloads/recorded/replay/template.ts";
import { parseScript } from "../../../sim/services/workloads/recorded/script/script-file.ts";

const fileWith = (id: string, parent = "3"): string => `requests:
  - { name: list, request: GET /notes }
  - { name: create, request: POST /notes }
  # Ours
  - name: move
    request: PUT /notes/${id}
    json: { parent: ${parent}, zip: 01234, title: "{{text}}" }
`;

/** @param learned the file that matches what the replay has sent */
function linksBetween(written: string, learned: string, rejected?: string) {
  const templates = parseScript(learned).map(
    (step) => [step.name, { ...templateOf(step), isRefused: step.name === rejected }] as const,
  );
  return learnedLinksOf(parseScript(written), new Map(templates));
}

test("learned id references replace lookups and constants in a request file, which keeps its comments and values", () => {
  const text = fileWith("{{find.notes.1=?}}");
  const learned = fileWith("{{create.body.id}}", '"{{create.body.id|number}}"');
  expect(withLinks({ text, values: new Map([["move", [77, "Rent"]]]) }, linksBetween(text, learned))).toEqual(
    {
      text: learned,
      values: new Map([["move", [77, 3, "Rent"]]]),
    },
  );
});

test("no id reference is learned from a request that used a listed id only because the creating request was rejected", () => {
  expect(linksBetween(fileWith("{{create.body.id}}"), fileWith("{{list.body.0.id}}"), "create")).toEqual([]);
});

test("no id reference is learned from a rejected request", () => {
  expect(linksBetween(fileWith("{{find.notes}}"), fileWith("{{create.body.id}}"), "move")).toEqual([]);
});
