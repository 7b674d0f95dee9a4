import { cut } from "../text/visible.ts";
import type { PlacedFinding } from "./placed-findings.ts";

/** GitHub shows no more than this of each level and step. */
const SHOWN_MAX = 10;
/** And no more of each. */
const MESSAGE_MAX = 4096;
const TITLE_MAX = 255;

/** Workflow commands of GitHub Actions. Only what fails the build is an error. Warnings beyond the limit become notices. */
export function githubAnnotations(findings: readonly PlacedFinding[]): string {
  const isError = ({ severity, isKnown }: PlacedFinding): boolean => severity === "failure" && !isKnown;
  const others = findings.filter((each) => !isError(each));
  const levels = { error: findings.filter(isError), warning: others, notice: others.slice(SHOWN_MAX) };
  return Object.entries(levels)
    .flatMap(([level, own]) => own.slice(0, SHOWN_MAX).map((each) => `${annotation(level, each)}\n`))
    .join("");
}

function annotation(level: string, { place, title, text, command, isKnown }: PlacedFinding): string {
  const heading = cut(isKnown ? `Known: ${title}` : title, TITLE_MAX);
  const properties = `file=${property(place.path)},line=${place.line},title=${property(heading)}`;
  // The last line is the command that replays it, so it stays whole.
  const room = MESSAGE_MAX - command.length - 1;
  return `::${level} ${properties}::${data(room < 1 ? command : `${cut(text, room)}\n${command}`)}`;
}

function data(text: string): string {
  return text.replaceAll("%", "%25").replaceAll("\r", "%0D").replaceAll("\n", "%0A");
}

function property(text: string): string {
  return data(text).replaceAll(":", "%3A").replaceAll(",", "%2C");
}
