/** Finds the test that has called `simulate()` in its source file, for the HTML report of a failure. */
import type { SourceBlock, TestSource } from "../../campaign/report/html/script-section.ts";
import { Secrets } from "../../engine/text/secrets.ts";
import { linesWithoutSecrets } from "../../engine/files/source-secrets.ts";
import { userLines } from "../../engine/kernel/user-lines.ts";
import { groupBy } from "../../engine/kernel/collections.ts";

const TEST_START = /^\s*(?:await )?(?:t\.)?(?:test|it)(?:\.\w+)*\(\s*(["'`])(.*?)\1/;
const LINES_MAX = 200;
const LINES_AROUND = 4;

const depthOf = (line: string): number => (line.trim() === "" ? Infinity : line.search(/\S/));

/**
 * Returns the block of the enclosing test, or else the call itself. It relies on indentation to find where a
 * block ends.
 * @param runnerName the test's name, if the test runner has revealed it
 * @param places the lines of the script's steps, as `file:line`
 */
export function testSourceAt(
  caller: object,
  runnerName?: string,
  places: readonly string[] = [],
): TestSource | undefined {
  const [place] = parsed(userLines(caller)[0] ?? "");
  if (place === undefined) return undefined;
  const { file, line } = place;
  const secrets = new Secrets();
  const all = linesWithoutSecrets(file, (data) => secrets.hideIn(data));
  const call = line - 1;
  const encloses = (text: string, at: number): boolean =>
    at <= call && all.slice(at + 1, call + 1).every((inner) => depthOf(inner) > depthOf(text));
  const test = all.findLastIndex((text, at) => TEST_START.test(text) && encloses(text, at));
  const first = test < 0 ? call : test;
  const block = all.slice(first, first + LINES_MAX);
  const depth = depthOf(block[0] ?? "");
  const end = block.findIndex(
    (text, at) => at > 0 && depthOf(text) <= depth && !/^\s*[)}\]].*[({[]$/.test(text),
  );
  const lines = end < 0 ? block : block.slice(0, /^\s*[)}\]]/.test(block[end] ?? "") ? end + 1 : end);
  const name = runnerName ?? TEST_START.exec(all[test] ?? "")?.[2] ?? `${file}:${line}`;
  const outside = [...new Set(places)]
    .flatMap(parsed)
    .filter((each) => each.file !== file || each.line <= first || each.line > first + lines.length);
  const excerpts = [...groupBy(outside, (each) => each.file)].flatMap(([other, own]) => {
    const text = other === file ? all : linesWithoutSecrets(other, (data) => secrets.hideIn(data));
    const isInTest = (at: number): boolean => other === file && at >= first && at < first + lines.length;
    return blocksOf(
      other,
      text,
      (at) => !isInTest(at) && own.some((each) => Math.abs(each.line - 1 - at) <= LINES_AROUND),
    );
  });
  return { name: secrets.hideKnown(name), file, firstLine: first + 1, lines, excerpts };
}

function parsed(place: string): { readonly file: string; readonly line: number }[] {
  const [, file, line] = /^(.*):(\d+)$/.exec(place) ?? [];
  return file === undefined ? [] : [{ file, line: Number(line) }];
}

/** The runs of consecutive lines whose indices are wanted. */
function blocksOf(file: string, all: readonly string[], isWanted: (index: number) => boolean): SourceBlock[] {
  const blocks: { file: string; firstLine: number; lines: string[] }[] = [];
  for (const [index, text] of all.entries()) {
    if (!isWanted(index)) continue;
    const last = blocks.at(-1);
    if (last !== undefined && last.firstLine + last.lines.length === index + 1) last.lines.push(text);
    else blocks.push({ file, firstLine: index + 1, lines: [text] });
  }
  return blocks;
}
