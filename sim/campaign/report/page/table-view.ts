import { actionButton, byId, element, milliseconds, tableParts } from "./dom.ts";
import { type RunModel, countUpTo } from "./run-model.ts";

const ROWS = 50;

/** A paged table of the events. It is the accessible alternative to the diagram. */
export interface TableView {
  /**
   * Shows the table page that contains the selected event, or the first page if the list of events has
   * changed.
   */
  show(shown: readonly number[], selected: number): void;
}

export function createTableView(model: RunModel, select: (event: number) => void): TableView {
  const table = byId("table", HTMLTableElement);
  const back = actionButton(() => turn(-1), { id: "page-back" }, "Previous");
  const on = actionButton(() => turn(1), { id: "page-on" }, "Next");
  const place = element("span", { id: "page-place", role: "status", class: "quiet" });
  byId("pager", HTMLElement).replaceChildren(place, back, on);
  let events: readonly number[] = [];
  let first = 0;
  let selected = -1;

  function turn(step: number): void {
    first = Math.max(0, Math.min(first + step * ROWS, lastPage()));
    draw();
  }

  function lastPage(): number {
    return Math.max(0, Math.floor((events.length - 1) / ROWS) * ROWS);
  }

  function draw(): void {
    const shown = events.slice(first, first + ROWS);
    back.disabled = first === 0;
    on.disabled = first >= lastPage();
    place.textContent =
      events.length === 0 ? "no events" : `${first + 1} to ${first + shown.length} of ${events.length}`;
    const titles = ["Event", "ms", "Machine", "Operation", "Caused by", "What"].map((title, column) =>
      element("th", { scope: "col", ...(column < 2 && { class: "number" }) }, title),
    );
    // The table holds only one page, so tell screen readers the total number of rows.
    table.setAttribute("aria-rowcount", String(events.length + 1));
    const rows = shown.map((event, row) => rowOf(event, first + row));
    table.replaceChildren(...tableParts(titles, rows));
  }

  function rowOf(event: number, row: number): HTMLElement {
    const cause = model.cause[event] ?? -1;
    const number = actionButton(() => select(event), {}, `#${event}`);
    return element(
      "tr",
      { "aria-rowindex": String(row + 2), ...(event === selected && { "aria-selected": "true" }) },
      element("td", { class: "number" }, number),
      element("td", { class: "number" }, milliseconds(model.timeUs[event] ?? 0)),
      element("td", {}, model.payload.machines[model.machine[event] ?? -1] ?? "world"),
      element("td", {}, model.activityName(event)),
      element("td", { "data-title": "caused by" }, cause < 0 ? "" : `#${cause}`),
      element("td", { class: "text" }, model.text(event)),
    );
  }

  return {
    show(shown, chosen) {
      const isOther = events !== shown;
      events = shown;
      selected = chosen;
      const at = countUpTo(events, chosen) - 1;
      if (chosen >= 0 && events[at] === chosen) first = Math.floor(at / ROWS) * ROWS;
      else if (isOther) first = 0;
      draw();
    },
  };
}
