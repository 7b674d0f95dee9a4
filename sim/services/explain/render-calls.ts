/** Renders recorded calls for the terminal. */
import { instant } from "../../engine/text/time-text.ts";
import type { Replay } from "../../engine/trace/replay.ts";
import type { Page } from "../../campaign/report/text/page.ts";
import { counted } from "../../campaign/report/text/units.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import { wrap } from "../../campaign/report/text/wrap.ts";
import { lineText } from "./call-text.ts";
import { type CallStep, describeCalls } from "./described-calls.ts";
import type { CallStory } from "../../campaign/explain/story-of-calls.ts";
import { openingSteps } from "../../campaign/report/page/opening-steps.ts";

const TEXT_WIDTH_MIN = 40;

export function renderCallStory(story: CallStory, page: Page): string[] {
  const { steps, observation, alternatives } = describeCalls(story);
  const { style, width, isBrief = false } = page;
  const shown = isBrief
    ? openingSteps(steps, ({ call }) => observation?.calls.includes(call ?? -1) === true)
    : steps;
  const folded = steps.length - shown.length;
  const order = observation?.kind === "race" ? "answered" : "sent";
  const places = (observation?.stacks ?? []).map((stack) => {
    const [, ...callers] = new Set(stack.map(lineText));
    return visible([`  ${stack[0]?.file}:${stack[0]?.line}`, ...callers].join(", from "));
  });
  const finding = observation === null ? [] : wrap(visible(observation.text), width).map(style.notable);
  const table = [
    ...stepLines(shown, page),
    ...(folded === 0 ? [] : [style.faint(`--full shows ${counted(folded, "more step")}`)]),
  ];
  // The observation comes first by default, because the end of the story is cut if the screen is full.
  const title = "What happened (time in ms, machine, request, source line; c1#2 is request 2 of client c1):";
  if (isBrief) return [...finding, style.strong(title), ...table];
  return [
    style.strong(`Calls that match the violation, by time ${order} in ms (replay --print calls lists all)`),
    ...table,
    ...(observation === null ? [] : ["", ...finding, ...places]),
    ...alternatives.flatMap(({ text }) => wrap(visible(`Also seen: ${text}`), width).map(style.faint)),
  ];
}

export function renderCalls({ calls }: Replay, page: Page): string[] {
  const { steps } = describeCalls({ calls, events: [], pattern: null, alternatives: [] });
  return [page.style.strong(`${counted(calls.length, "call")}, times in ms`), ...stepLines(steps, page)];
}

export function stepLines(steps: readonly CallStep[], { style, width }: Page): string[] {
  const rows = steps.map(({ timeUs, machine, operation, source }) =>
    [instant(timeUs), machine ?? "", operation ?? "", source === null ? "" : lineText(source)].map(visible),
  );
  const widths = [0, 1, 2, 3].map((column) =>
    rows.reduce((most, row) => Math.max(most, row[column]?.length ?? 0), 0),
  );
  return steps.flatMap(({ text, outcome, call }, at) => {
    const cells = (rows[at] ?? []).map((cell, column) =>
      cell[column === 0 ? "padStart" : "padEnd"](widths[column] ?? 0),
    );
    const head = `  ${cells.filter((cell) => cell !== "").join("  ")}  `;
    const textWidth = Math.max(TEXT_WIDTH_MIN, width - head.length);
    const parts = (outcome === null ? [text] : [text, `→ ${outcome}`]).map(visible);
    const lines =
      parts.join(" ").length <= textWidth
        ? [parts.join(" ")]
        : parts.flatMap((part) => wrap(part, textWidth));
    return lines.map(
      (line, number) =>
        (number === 0 ? head : " ".repeat(head.length)) + (call === null ? style.faint(line) : line),
    );
  });
}
