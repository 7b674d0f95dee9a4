/**
 * Embeds a rule's section of the manual in the page, which is often read on a computer that does not have the
 * package.
 */
import { existsSync, readFileSync } from "node:fs";
import { escapeHtml } from "../../../campaign/report/html/document.ts";
import { packageFile } from "../../../engine/files/package-files.ts";
import { linkedRule } from "../../trials/rule-reference.ts";

/**
 * Returns the manual's section for the rule that the note links to, or null if there is no such link or
 * section.
 */
export function ruleSectionHtml(note: string): string | null {
  const link = linkedRule(note);
  if (link === null || !existsSync(packageFile(link.page))) return null;
  const heading = `\`${link.rule}\``;
  const section = readFileSync(packageFile(link.page), "utf8")
    .split(/^#+ /m)
    .find((each) => each.startsWith(heading));
  if (section === undefined) return null;
  const blocks = section
    .slice(heading.length)
    .split(/^```\w*/m)
    .map((block) => escapeHtml(block.trim()))
    .map((html, at) => (at % 2 === 1 ? `<pre class="mono">${html}</pre>` : html && paragraphHtml(html)));
  return `<details class="rule"><summary>${escapeHtml(note)}</summary>${blocks.join("")}</details>`;
}

function paragraphHtml(markdown: string): string {
  const html = markdown
    .replaceAll(/\*\*(.+?)\*\*/g, "<b>$1</b>")
    .replaceAll(/`(.+?)`/g, "<code>$1</code>")
    .replaceAll(/\[([^\]]+)\]\(.+?\)/g, "$1");
  return `<p>${html}</p>`;
}
