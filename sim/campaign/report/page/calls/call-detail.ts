import { actionButton, copyButton, element, milliseconds, quiet } from "../dom.ts";
import type { PagePayload } from "../payload.ts";
import { LINES_AROUND, type PageCall, type PageFrame } from "./payload.ts";

export const frameText = (frame: PageFrame | null): string =>
  frame === null ? "" : `${frame.file.split(/[\\/]/).at(-1)}:${frame.line}`;

/** Renders one call: the code that made it, its request and its response. */
export function callDetail(payload: PagePayload, call: PageCall): Node[] {
  const { from, to, protocol, group, sentAt, answer } = call;
  const route = `${payload.machines[from]} → ${payload.machines[to] ?? "?"}`;
  return [
    element(
      "p",
      { class: "quiet mono" },
      [`${milliseconds(sentAt.timeUs)} ms`, route, protocol, group].join(" · "),
    ),
    element("p", { class: "what" }, call.text),
    element("p", { class: `outcome ${call.result}` }, call.outcome),
    ...(call.change === null
      ? []
      : [
          element("p", { class: "change" }, call.change),
          quiet("Derived from the statement and its answer, not read from the database."),
        ]),
    ...sourceView(payload, call),
    debugCommand(payload, `${call.calledUs / 1000}ms`),
    element("h3", {}, "Request"),
    element("pre", {}, call.request),
    ...(answer === null ? [] : [element("h3", {}, "Answer"), element("pre", {}, answer)]),
  ];
}

export function debugCommand({ command }: PagePayload, where: number | string): Node {
  // The command of a script is a call of `simulate`, which takes no flags.
  if (command.startsWith("simulate(")) return element("div", {});
  const flag = `--break-at ${where}`;
  return element(
    "div",
    { class: "row" },
    copyButton(`Copy the replay line with ${flag}`, () => `${command} ${flag}`),
  );
}

/** Renders the call's stack, and the source code around the selected frame. */
function sourceView({ programs }: PagePayload, { stack, source }: PageCall): Node[] {
  if (source === null) return [quiet("No line of your code made this call.")];
  const [title, code] = [element("h3"), element("div", { class: "source mono" })];
  const frames = stack.map((frame) => {
    const name = `${frame.function ?? ""} ${frameText(frame)}`.trim();
    return { frame, button: actionButton(() => show(frame), {}, name) };
  });
  function show({ file, line }: PageFrame): void {
    for (const { frame, button } of frames)
      button.setAttribute("aria-pressed", String(frame.file === file && frame.line === line));
    title.textContent = `${file}:${line}`;
    const lines = Object.entries(programs?.sources[file] ?? {})
      .filter(([number]) => Math.abs(Number(number) - line) <= LINES_AROUND)
      .map(([number, text]) =>
        element(
          "div",
          Number(number) === line ? { class: "here" } : {},
          element("span", {}, number),
          element("code", {}, text),
        ),
      );
    code.replaceChildren(...(lines.length > 0 ? lines : ["This file could not be read."]));
  }
  show(source);
  const choice = element(
    "div",
    { class: "row frames", role: "group", "aria-label": "Stack" },
    ...frames.map(({ button }) => button),
  );
  return [title, code, ...(frames.length > 1 ? [choice] : [])];
}
