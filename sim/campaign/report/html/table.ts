import { visible } from "../text/visible.ts";
import { escapeHtml } from "./document.ts";

export interface HtmlColumn {
  readonly title: string;
  /**
   * How to format its cells: `text` is wrapped, `number` is aligned to the right, and `fact` is never
   * wrapped.
   */
  readonly kind: "text" | "number" | "fact";
  /** Browsers show this when the pointer is on the title. */
  readonly summary?: string;
}

/** A cell. Text in its markup must be escaped. */
export interface HtmlCell {
  readonly html: string;
  /** A class that expresses a meaning, such as "bad". */
  readonly means?: string;
  /** The value to sort by. Default: the text. Null comes last. */
  readonly value?: number | null;
}

export interface HtmlTable {
  /** The name for screen readers. */
  readonly label: string;
  readonly columns: readonly HtmlColumn[];
  /** The first cell names the row. */
  readonly rows: readonly (readonly (HtmlCell | string)[])[];
  /** For pages with a script that sorts tables. */
  readonly isSortable?: boolean;
}

/**
 * A table for a page. In narrow windows each row becomes a card with the title of the column before each
 * cell, so that nobody has to scroll sideways (`tableStyle`).
 */
export function htmlTable({ label, columns, rows, isSortable = false }: HtmlTable): string {
  const heads = columns.map(({ title, kind, summary }) => {
    const text = escapeHtml(title);
    const hint = summary === undefined ? "" : ` title="${escapeHtml(summary)}"`;
    return isSortable
      ? `<th scope="col" class="${kind}" aria-sort="none"${hint}><button type="button">${text}</button></th>`
      : `<th scope="col" class="${kind}"${hint}>${text}</th>`;
  });
  const body = rows.map((row) => {
    const cells = row.map((cell, place) => {
      const { html, means, value } = typeof cell === "string" ? ({ html: cell } as HtmlCell) : cell;
      if (place === 0) return `<th scope="row">${html}</th>`;
      const { title = "", kind = "text" } = columns[place] ?? {};
      const classes = means === undefined ? kind : `${kind} ${means}`;
      const sorted = value === undefined ? "" : ` data-value="${value ?? ""}"`;
      // A single element stays together beside its title.
      const inner = html === "" ? "" : `<div>${html}</div>`;
      return `<td class="${classes}" data-title="${escapeHtml(title)}"${sorted}>${inner}</td>`;
    });
    return `<tr>${cells.join("")}</tr>`;
  });
  const sortable = isSortable ? " sortable" : "";
  return `<div class="scroll has-cards" tabindex="0" role="region" aria-label="${escapeHtml(label)}"><table class="cards${sortable}"><thead><tr>${heads.join("")}</tr></thead>
<tbody>${body.join("\n")}</tbody></table></div>`;
}

/** A name that may be broken after its commas, because policies have parameters. */
export function nameHtml(name: string): string {
  return escapeHtml(name).replaceAll(",", ",<wbr>");
}

/** Text of a stranger, as markup. */
export function textHtml(text: string): string {
  return escapeHtml(visible(text));
}
