/**
 * Renders a finding or warning in the HTML report as one line that expands to show its steps and source code.
 */
import { commandHtml } from "../../../campaign/report/html/command.ts";
import { type Diagnosis, type FindingStory, ownStoryOf } from "../../../campaign/search/diagnosis.ts";
import type { CampaignDocument, ListedWarning } from "../../../campaign/search/document/document.ts";
import type { FindingGroup } from "../../../campaign/search/finding-groups.ts";
import { subjectName } from "../../../engine/contract/subject.ts";
import { escapeHtml } from "../../../campaign/report/html/document.ts";
import { textHtml } from "../../../campaign/report/html/table.ts";
import { verifyCommand, ownCommand } from "../../../campaign/report/text/command-line.ts";
import { counted } from "../../../campaign/report/text/units.ts";
import { findingCommand, scenarioFileOf } from "../../../campaign/report/campaign/cases.ts";
import {
  groupNotes,
  groupOthers,
  groupSeeds,
  groupTitle,
} from "../../../campaign/report/campaign/group-text.ts";
import { type PageLinks, runLink } from "../../../campaign/report/campaign/run-link.ts";
import { severityOf } from "../../../campaign/search/severity.ts";
import { ruleSectionHtml } from "./rule-section.ts";

interface Entry {
  readonly id: string | null;
  /** The severity, or `warning`. */
  readonly level: string;
  readonly summary: string;
  /** Short labels that appear under the summary. */
  readonly tags: readonly string[];
  readonly story: FindingStory | null;
  readonly seen: string;
  readonly link: string | null;
  readonly command: string;
  /** The command that checks whether a fix works. */
  readonly verify: string | null;
}

export function findingHtml(
  group: FindingGroup,
  document: CampaignDocument,
  links: PageLinks,
  isOpen: boolean,
): string {
  const { id, finding } = group;
  const { diagnosis, violation } = finding;
  const { name, damage } = severityOf(group);
  const entry = {
    id,
    level: name,
    summary: diagnosis?.summary ?? finding.summary,
    tags: [damage, groupTitle(group)],
    story: diagnosis ?? (violation && ownStoryOf(violation)),
    seen: [`Seen in ${groupSeeds(group)}`, groupOthers(group) ?? [], groupNotes(group), shrunkText(diagnosis)]
      .flat()
      .join("; "),
    link: runLink(finding, links),
    verify: diagnosis?.plan === undefined ? null : verifyCommand(diagnosis.plan, id),
    command:
      diagnosis?.shrunk && diagnosis.plan !== undefined
        ? ownCommand("replay", diagnosis.plan)
        : findingCommand(finding, scenarioFileOf(document, finding)),
  };
  return entryHtml(entry, isOpen);
}

function shrunkText(diagnosis: Diagnosis | undefined): string[] {
  const { shrunk } = diagnosis ?? {};
  return shrunk
    ? [`shrunk to ${counted(shrunk.operationCount, "operation")} and ${counted(shrunk.faultCount, "fault")}`]
    : [];
}

export function warningHtml({
  name,
  policy,
  scenario,
  summary,
  seedCount,
  replay,
  diagnosis,
}: ListedWarning): string {
  const entry = {
    id: null,
    level: "warning",
    summary,
    tags: [`${scenario}, ${subjectName(policy)}: ${name}`],
    story: diagnosis ?? null,
    seen: `Seen in ${counted(seedCount, "run")}`,
    link: null,
    command: replay,
    verify: null,
  };
  return entryHtml(entry, false);
}

function entryHtml(
  { id, level, summary, tags, story, seen, link, command, verify }: Entry,
  isOpen: boolean,
): string {
  const place = story?.source
    ? `<code class="place">${textHtml(`${story.source.file}:${story.source.line}`)}</code>`
    : "";
  const facts = tags.map((tag) => `<span>${textHtml(tag)}</span>`).join(" ");
  const repair =
    verify === null
      ? ""
      : `<div class="actions"><span class="quiet">To check your fix:</span>${commandHtml(verify)}</div>`;
  const open = link === null ? "" : `<a class="open" href="${escapeHtml(link)}">Open the run</a>`;
  return `<details class="entry"${id === null ? "" : ` id="finding-${id}"`}${isOpen ? " open" : ""}>
<summary><span class="level ${level}">${level}</span> <span class="head"><span class="title">${textHtml(summary)}</span> <span class="tags">${place} ${facts}</span></span> ${id === null ? "" : `<code class="id">${id}</code>`}</summary>
<div class="body">${story === null ? "" : storyHtml(story)}
<div class="actions">${open}${commandHtml(command)}</div>${repair}
<p class="quiet">${textHtml(seen)}.</p></div></details>`;
}

function storyHtml(story: FindingStory): string {
  const { explanation, isCertain, steps, rule } = story;
  const notes = [...(rule === undefined ? [] : [`Rule: ${rule}.`]), ...story.notes];
  const cause =
    explanation === null
      ? ""
      : `<p><b>${isCertain ? "Cause" : "Likely cause"}:</b> ${textHtml(explanation)}</p>`;
  const lines = withAnswersJoined(steps).map(stepHtml).join("");
  const happened =
    steps.length === 0 ? "" : `<div><h3>What happened</h3><ol class="calls-made mono">${lines}</ol></div>`;
  const remarks =
    notes.length === 0
      ? ""
      : `<ul class="notes">${notes.map((note) => `<li>${ruleSectionHtml(note) ?? textHtml(note)}</li>`).join("")}</ul>`;
  return `${cause}<div class="panes">${happened}${codeHtml(story)}</div>${remarks}`;
}

/** Rejoins each response with its request. The terminal format puts a long response on a separate line. */
const withAnswersJoined = (steps: readonly string[]): string[] =>
  steps.flatMap((step, at) => {
    const next = steps[at + 1]?.trimStart() ?? "";
    if (at > 0 && step.trimStart().startsWith("→ ")) return [];
    return next.startsWith("→ ") ? `${step} ${next}` : step;
  });

/**
 * Converts one line of terminal output to HTML. Its leading columns stay aligned, and the remaining text
 * wraps beside them.
 */
function stepHtml(step: string): string {
  const [, columns = "", text = step] = /^(.{0,50} {2})(\S.*)$/.exec(step) ?? [];
  const [asked = "", ...answer] = text.split(" → ");
  const outcome = answer.length === 0 ? "" : ` <span class="outcome">${textHtml(answer.join(" → "))}</span>`;
  return `<li><span class="columns">${textHtml(columns)}</span><span>${textHtml(asked)}${outcome}</span></li>`;
}

function codeHtml({ source, code, isCertain, explanation }: FindingStory): string {
  if (source === null || code === undefined) return "";
  const lines = code.lines.map((text, at) => {
    const number = code.firstLine + at;
    const shown = textHtml(text.replaceAll("\t", "  "));
    return `<div${number === source.line ? ' class="here"' : ""}><span>${number}</span><code>${shown}</code></div>`;
  });
  const title = `${isCertain || explanation !== null ? "Source" : "The nearest line"}: ${source.file}:${source.line}`;
  return `<div><h3>${textHtml(title)}</h3><div class="source mono">${lines.join("")}</div></div>`;
}
