import { byId, element } from "../dom.ts";
import type { RunModel } from "../run-model.ts";
import { callDetail, debugCommand } from "./call-detail.ts";
import type { PagePrograms, PageStory } from "./payload.ts";
import { nameOfTarget, type Select, type SelectionTarget } from "./rows.ts";
import { storyView } from "./story-view.ts";
import { createWaterfall } from "./waterfall.ts";

/**
 * The page section for runs of Node.js programs: a violation's explanation, a waterfall of calls, and the
 * selected call's source.
 */
export interface CallsView {
  showStory(story: PageStory | null): void;
  show(target: SelectionTarget): void;
}

export function createCallsView(model: RunModel, { calls }: PagePrograms, select: Select): CallsView {
  const [section, detail] = [byId("calls", HTMLElement), byId("call", HTMLElement)];
  section.hidden = false;
  const choose: Select = (target) => {
    select(target);
    // On a narrow screen the detail panel is not next to the rows, so scroll to it.
    if (getComputedStyle(detail).position !== "sticky") detail.scrollIntoView({ block: "nearest" });
  };
  const waterfall = createWaterfall(model, calls, choose);
  return {
    showStory: (story) =>
      byId("call-story", HTMLElement).replaceChildren(
        ...(story === null
          ? []
          : storyView(story, calls, (id) => model.operationOf.get(id)?.request ?? "", choose)),
      ),
    show(target) {
      const call = calls[target.call ?? -1];
      detail.replaceChildren(
        ...(call === undefined
          ? [
              element("pre", {}, `#${target.event} ${model.text(target.event)}`),
              debugCommand(model.payload, target.event),
            ]
          : callDetail(model.payload, call)),
      );
      waterfall.reveal(target);
      for (const row of section.querySelectorAll<HTMLElement>(".line"))
        row.setAttribute("aria-current", String(row.dataset["target"] === nameOfTarget(target)));
    },
  };
}
