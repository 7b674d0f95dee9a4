import { actionButton, element, quiet } from "../dom.ts";
import { frameText } from "./call-detail.ts";
import type { PageCall, PageRow } from "./payload.ts";
import { cell, type Select } from "./rows.ts";

const WRITERS_MAX = 4;

/**
 * Renders the database rows that a run changed, with their values before and after, and the calls that wrote
 * to each table.
 */
export function changedRowsView(
  rows: readonly PageRow[],
  calls: readonly PageCall[],
  select: Select,
): Node[] {
  const items = rows.map(({ table, change, key, fields, writers }) => {
    const values = fields.map(({ name, before, after }) =>
      element(
        "span",
        { class: "field" },
        cell("path", name),
        before !== null && element("del", {}, before),
        " ",
        after !== null && element("ins", {}, after),
      ),
    );
    const buttons = writers.slice(0, WRITERS_MAX).map((call) => {
      const { group, source } = calls[call] as PageCall;
      return actionButton(() => select({ call, event: -1 }), {}, `${group} ${frameText(source)}`);
    });
    return element(
      "li",
      {},
      element("div", {}, element("b", {}, table), " ", cell("path", `${key} ${change}`)),
      element("div", {}, ...values),
      buttons.length > 0 &&
        element("div", { class: "writers" }, cell("path", "writes to this table:"), ...buttons),
    );
  });
  return [
    element("h3", {}, "Rows that changed"),
    quiet(
      rows.length === 0
        ? "No rows changed in the tables that the trial compares."
        : "Read from the stores, before and after all of these steps.",
    ),
    element("ul", { id: "changed-rows", class: "changes" }, ...items),
  ];
}
