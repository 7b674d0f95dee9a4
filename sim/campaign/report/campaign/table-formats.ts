/** Renders a campaign's tables for the terminal, Markdown and HTML, from one definition of each column. */
import { subjectName, subjectTitle } from "../../../engine/contract/subject.ts";
import { type HtmlColumn, htmlTable, nameHtml, textHtml } from "../html/table.ts";
import { type Aligns, type Cell, titledLines } from "../text/columns.ts";
import { escapeMarkdown, markdownLines } from "../text/markdown-text.ts";
import type { Page } from "../text/page.ts";
import { visible } from "../text/visible.ts";

export interface TableColumn<Row> extends HtmlColumn {
  /** The cell as plain text, which each format escapes. */
  readonly text: (row: Row) => string;
  /** Colours the cell in the terminal and in HTML. */
  readonly tone?: (row: Row) => "ok" | "notable" | "bad";
  /** Markup to use instead of the escaped text. */
  readonly html?: (row: Row) => string;
  readonly markdown?: (row: Row) => string | undefined;
}

type Columns<Row> = readonly TableColumn<Row>[];
type OfPolicy = { readonly policy: string };

export const subjectColumn = (rows: readonly OfPolicy[]): TableColumn<OfPolicy> => ({
  title: subjectTitle(rows.map(({ policy }) => policy)),
  kind: "text",
  text: ({ policy }) => subjectName(policy),
  html: ({ policy }) => nameHtml(visible(subjectName(policy))),
});

export const jobColumns = (rows: readonly OfPolicy[]): Columns<OfPolicy & { readonly scenario: string }> => [
  { title: "scenario", kind: "text", text: ({ scenario }) => scenario },
  subjectColumn(rows),
];

const titlesOf = (columns: readonly HtmlColumn[]): string[] => columns.map(({ title }) => title);
const alignsOf = (columns: readonly HtmlColumn[]): Aligns =>
  columns.map(({ kind }) => (kind === "number" ? "right" : "left"));

export function terminalCell<Row>({ text, tone }: TableColumn<Row>, row: Row, { style }: Page): Cell {
  return { text: visible(text(row)), set: tone && { ...style, ok: style.good }[tone(row)] };
}

export function terminalTable<Row>(columns: Columns<Row>, rows: readonly Row[], page: Page): string[] {
  const cells = rows.map((row) => columns.map((column) => terminalCell(column, row, page)));
  return titledLines(titlesOf(columns), cells, page, alignsOf(columns));
}

export function markdownTable<Row>(columns: Columns<Row>, rows: readonly Row[]): string[] {
  const cells = rows.map((row) =>
    columns.map(({ text, markdown }) => markdown?.(row) ?? escapeMarkdown(text(row))),
  );
  return markdownLines(titlesOf(columns), cells, alignsOf(columns));
}

export function pageTable<Row>(label: string, columns: Columns<Row>, rows: readonly Row[]): string {
  const cells = rows.map((row) =>
    columns.map(({ text, html, tone }) => ({
      html: html?.(row) ?? textHtml(text(row)),
      ...(tone && { means: tone(row) }),
    })),
  );
  return htmlTable({ label, columns, rows: cells });
}
