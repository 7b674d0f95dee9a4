import { visible } from "../text/visible.ts";
import { escapeHtml } from "./document.ts";

export interface HtmlColumn {
  readonly title: string;
  /** The format of the column's cells: `text` wraps, `number` is right-aligned, and `fact` never wraps. */
  readonly kind: "text" | "number" | "fact";
  /** A tooltip for the column's title. */
  readonly summary?: string;
}

/** A table cell. Any text in its HTML must already be escaped. */
export interface HtmlCell {
  readonly html: string;
  /** A semantic CSS class, such as "bad". */
  readonly means?: string;
  /** The value to sort by, instead of the cell's text. Null sorts last. */
  readonly value?: number | null;
}

export interface HtmlTable {
  /** The table's label for screen readers. */
  readonly label: string;
  readonly columns: readonly HtmlColumn[];
  /** The table's rows. The first cell of each row is its header. */
  readonly rows: readonly (readonly (HtmlCell | string)[])[];
  /** Adds sort buttons to the headers. The page's script must implement the sorting. */
  readonly isSortable?: boolean;
}

/**
 * Renders an HTML table. In a narrow window, `tableStyle` turns each row into a card with the column title
 * before each cell, to avoid horizontal scrolling.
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
      // Wrap the content in one element, so that it stays together next to its title in the card layout.
      const inner = html === "" ? "" : `<div>${html}</div>`;
      return `<td class="${classes}" data-title="${escapeHtml(title)}"${sorted}>${inner}</td>`;
    });
    return `<tr>${cells.join("")}</tr>`;
  });
  const sortable = isSortable ? " sortable" : "";
  return `<div class="scroll has-cards" tabindex="0" role="region" aria-label="${escapeHtml(label)}"><table class="cards${sortable}"><thead><tr>${heads.join("")}</tr></thead>
<tbody>${body.join("\n")}</tbody></table></div>`;
}

/**
 * Escapes a name, and allows line breaks after its commas, because a policy name with parameters can be long.
 */
export function nameHtml(name: string): string {
  return escapeHtml(name).replaceAll(",", ",<wbr>");
}

/** Escapes untrusted text for HTML, and makes its control characters visible. */
export function textHtml(text: string): string {
  return escapeHtml(visible(text));
}
