import { element, milliseconds } from "../dom.ts";
import { frameText } from "./call-detail.ts";
import type { PageCall, PageRace, PageStory } from "./payload.ts";
import { cell, rowButton, type Select } from "./rows.ts";

/** The few calls, faults and logs that led to a violation, numbered as in the diagram. */
export function storyView(story: PageStory, calls: readonly PageCall[], select: Select): Node[] {
  const { steps, observation, alternatives, race } = story;
  const items = steps.map((step, index) =>
    element(
      "li",
      {},
      rowButton(
        step,
        select,
        cell("step", String(index + 1)),
        cell("at", `${milliseconds(step.timeUs)} ms`),
        cell("who", step.machine ?? "", cell("of", step.operation ?? "")),
        cell("said", step.text, cell(`outcome ${calls[step.call ?? -1]?.result ?? ""}`, step.outcome ?? "")),
        cell("where", frameText(step.source)),
      ),
    ),
  );
  const list = element("ol", { class: "steps" }, ...items);
  return [
    ...(observation === null ? [] : [element("p", { class: "observation" }, observation)]),
    ...(race === null
      ? [list]
      : [
          raceTable(race, calls, select),
          element("details", {}, element("summary", {}, "With times, faults and logs"), list),
        ]),
    ...(alternatives.length === 0 ? [] : [element("h3", {}, "Also seen")]),
    ...alternatives.map(({ text, call }) => rowButton({ call, event: -1 }, select, cell("said", text))),
  ];
}

function raceTable(
  { actors, rows, crossing, note }: PageRace,
  calls: readonly PageCall[],
  select: Select,
): Node {
  const lines = rows.map(({ call, side }) => {
    const { text, outcome, result, source } = calls[call] as PageCall;
    const button = rowButton(
      { call, event: -1 },
      select,
      cell("said", text, cell(`outcome ${result}`, outcome)),
      cell("where", frameText(source)),
    );
    const own =
      call === crossing
        ? element("td", { class: "crossing" }, button, element("p", {}, note))
        : element("td", {}, button);
    return element("tr", {}, ...(side === 0 ? [own, element("td")] : [element("td"), own]));
  });
  return element(
    "table",
    { id: "race" },
    element("caption", { class: "quiet" }, "Side by side, in the order in which they were answered"),
    element("thead", {}, element("tr", {}, ...actors.map((actor) => element("th", { scope: "col" }, actor)))),
    element("tbody", {}, ...lines),
  );
}
