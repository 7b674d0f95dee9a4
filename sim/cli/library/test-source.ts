/** Finds the test that has called `simulate()` in its source file, for the HTML report of a failure. */
import type { TestSource } from "../../campaign/report/html/script-section.ts";
import { Secrets } from "../../engine/text/secrets.ts";
import { linesWithoutSecrets } from "../../engine/files/source-secrets.ts";
import { userLines } from "../../engine/kernel/user-lines.ts";

const TEST_START = /^\s*(?:await )?(?:t\.)?(?:test|it)(?:\.\w+)*\(\s*(["'`])(.*?)\1/;
const LINES_MAX = 200;

const depthOf = (line: string): number => (line.trim() === "" ? Infinity : line.search(/\S/));

/**
 * Returns the block of the enclosing test, or else the call itself. It relies on indentation to find where a
 * block ends.
 * @param runnerName the test's name, if the test runner has revealed it
 */
export function testSourceAt(caller: object, runnerName?: string): TestSource | undefined {
  const [, file, line] = /^(.*):(\d+)$/.exec(userLines(caller)[0] ?? "") ?? [];
  if (file === undefined) return undefined;
  const secrets = new Secrets();
  const all = linesWithoutSecrets(file, (data) => secrets.hideIn(data));
  const call = Number(line) - 1;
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
  return { name: secrets.hideKnown(name), file, firstLine: first + 1, lines };
}
