import { actionButton, element, milliseconds, disclosure, tableParts } from "../dom.ts";
import { frameText } from "./call-detail.ts";
import { changedRowsView } from "./changed-rows.ts";
import type { PageCall, PageRace, PageStep, PageStory } from "./payload.ts";
import { cell, outcomeCells, rowButton, type Select } from "./rows.ts";
import { openingSteps } from "../opening-steps.ts";

/** The few calls, faults and logs that led to a violation, numbered as in the diagram. */
export function storyView(
  story: PageStory,
  calls: readonly PageCall[],
  requestOf: (operation: string) => string,
  select: Select,
): Node[] {
  const { steps, observation, alternatives, race, rows } = story;
  const items = steps.map((step, index) =>
    element(
      "li",
      step.mark === "" || step.mark === "again" ? {} : { class: "hit" },
      rowButton(
        step,
        select,
        cell("step", String(index + 1)),
        cell("at", `${milliseconds(step.timeUs)} ms`),
        cell("who", step.machine ?? "", cell("of", step.operation ?? "")),
        cell("said", ...saidIn(step, calls[step.call ?? -1])),
        cell("where", frameText(step.source)),
      ),
    ),
  );
  const list = element("ol", { class: "steps" }, ...items);
  return [
    ...(observation === null ? [] : [element("p", { class: "observation" }, observation)]),
    ...(race === null
      ? [list, ...foldControl(steps, items)]
      : [raceTable(race, calls, requestOf, select), disclosure("With times, faults and logs", list)]),
    ...(rows === null ? [] : changedRowsView(rows, calls, select)),
    ...(alternatives.length === 0 ? [] : [element("h3", {}, "Also seen")]),
    ...alternatives.map(({ text, call }) => rowButton({ call, event: -1 }, select, cell("said", text))),
  ];
}

/** Hides the less important rows of a long explanation, and returns the button that reveals them. */
function foldControl(steps: readonly PageStep[], items: readonly HTMLElement[]): Node[] {
  const opening = new Set(openingSteps(steps, ({ mark }) => mark !== ""));
  const folded = steps.flatMap((step, index) => (opening.has(step) ? [] : (items[index] ?? [])));
  if (folded.length === 0) return [];
  const button = actionButton(() => expand(button.ariaExpanded !== "true"), { class: "more" });
  function expand(isExpanded: boolean): void {
    for (const item of folded) item.hidden = !isExpanded;
    button.ariaExpanded = String(isExpanded);
    button.textContent = isExpanded ? "Show only the decisive steps" : `Show all ${steps.length} steps`;
  }
  expand(false);
  return [button];
}

function saidIn({ mark, text, outcome }: PageStep, call: PageCall | undefined): (Node | string)[] {
  return [
    ...(mark === "" ? [] : [cell("mark", mark)]),
    text,
    ...(call === undefined || outcome === null ? [] : outcomeCells(call)),
  ];
}

function raceTable(
  { actors, rows, crossing, note }: PageRace,
  calls: readonly PageCall[],
  requestOf: (operation: string) => string,
  select: Select,
): Node {
  const titles = actors.map((actor, side) => {
    const { group = "" } = calls[rows.find((row) => row.side === side)?.call ?? -1] ?? {};
    return element("th", { scope: "col" }, `${actor} ${requestOf(group)}`.trimEnd());
  });
  const lines = rows.map(({ call, side }) => {
    const made = calls[call] as PageCall;
    const button = rowButton(
      { call, event: -1 },
      select,
      cell("said", made.text, ...outcomeCells(made)),
      cell("where", frameText(made.source)),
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
    ...tableParts(titles, lines),
  );
}
