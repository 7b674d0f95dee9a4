/** `init` and the curl reader share one word expansion. Real bash gives the expected result for both. */
import { execFileSync } from "node:child_process";
import { tmpdir } from "node:os";
import { describe, expect, test } from "vitest";
import { follow } from "../../../sim/services/init/project/commands.ts";
import { commandsIn, UNKNOWN } from "../../../sim/services/init/project/shell.ts";
import { readBash } from "../../../sim/services/workloads/recorded/formats/curl/bash.ts";
import { Transcript } from "../../../sim/services/workloads/recorded/formats/curl/transcript.ts";
import { defined } from "../../support/defined.ts";
import { projectOf } from "../../support/user-project.ts";

const PRELUDE = `A=one; TWO='a  b'; EMPTY=; N=7; FILE=dist/app.min.js; set -- x 'y z'`;

const WORDS = [
  ["plain", "a\\ b", "'$A'", '"$A"', '""', "''", "$'a\\tb'", '"a\\"b"', "${A}s", "$EMPTY", '"$EMPTY"'],
  ["$TWO", '"$TWO"', "--flag=$TWO", "$A$TWO", "${TWO}c", "$1", "$2", '"$2"', "$3", "$#"],
  ["$@", '"$@"', '"<$@>"', "$*", '"$*"', '"${@:2}"'],
  ["${A:-d}", "${EMPTY:-d}", "${EMPTY-d}", "${UNSET:-d e}", '${UNSET:-"d e"}', "${UNSET:-$A}"],
  ["${A:+--on $A}", "${EMPTY:+on}", "${UNSET:=new} $UNSET", "${A:?}"],
  ["${#A}", "${A:1}", "${A:0:2}", "${A^^}", "${A^}", "${FILE%.*}", "${FILE%%.*}", "${FILE#*/}"],
  ["${FILE##*.}", "${FILE/./-}", "${FILE//./-}", "$((N + 1))", "$((N * 2 % 4))"],
  ["{a,b}.js", "v{1..3}", "{}", '"{a,b}"', "no-such-*.js"],
].flat();

const CONDITIONS = [
  ["[ $A = one ]", '[ $A = "o*" ]', "[ $A != one ]", "[ $N -gt 5 ]", '[ ! -z "$A" ]', '[ "$A" -a "$EMPTY" ]'],
  ["[ $A = one -a $N -lt 5 ]", "[[ $A == o* ]]", '[[ $A == "o*" ]]', "[[ $A != [a-n]* && -n $A ]]"],
].flat();

const SCRIPTS = [
  ...WORDS.map((word) => `curl ${word}`),
  ...CONDITIONS.map((condition) => `if ${condition}; then curl yes; else curl no; fi`),
  "case $A in [oO]*) curl yes ;; *) curl no ;; esac",
  "IFS=/; curl $FILE",
  'set --; curl "$@"',
];

/**
 * In bash, `curl` is a function that only prints its arguments. One process runs all scripts, each in a
 * subshell.
 */
function argumentsInBash(scripts: readonly string[]): string[][] {
  const print = `curl() { for each; do printf '%s\\0' "$each"; done; }`;
  const options = { cwd: tmpdir(), env: { PATH: process.env["PATH"] }, encoding: "utf8" } as const;
  const all = `set -e; ${print}; for script; do (set --; eval "$script"); printf '\\1'; done`;
  return execFileSync("bash", ["--norc", "-c", all, "bash", ...scripts], options)
    .split("\x01")
    .slice(0, -1)
    .map((printed) => printed.split("\0").slice(0, -1));
}

const argumentsInInit = (script: string): readonly string[] | undefined =>
  commandsIn(script, {})[0]?.slice(1);

function argumentsInCurlReader(script: string): readonly string[] | undefined {
  let found: readonly string[] | undefined;
  const transcript = new Transcript();
  transcript.curl = (_place, args) => void (found = args);
  readBash(script, transcript, () => undefined);
  return found;
}

const IN_BASH = argumentsInBash(SCRIPTS.map((line) => `${PRELUDE}; ${line}`));

test.each(SCRIPTS)("init and the curl reader find the same arguments as bash in: %s", (line) => {
  const script = `${PRELUDE}; ${line}`;
  const expected = defined(IN_BASH[SCRIPTS.indexOf(line)]);
  expect(argumentsInInit(script)).toEqual(expected);
  expect(argumentsInCurlReader(script)).toEqual(expected);
});

describe("shell script values that are unknown until run time", () => {
  test("an unset variable is empty for init, and a placeholder for the curl reader", () => {
    expect([argumentsInInit('curl "$UNSET"')]).toEqual(argumentsInBash(['curl "$UNSET"']));
    expect(argumentsInCurlReader('curl "$UNSET"')).toEqual([expect.stringMatching(/^\d{15}$/)]);
  });

  test.each([
    "$(hostname)",
    "$0",
    "$$",
    "$RANDOM",
    "${UNSET:?}",
    "${A%$(id)}",
    "${A/$(id)/x}",
    "${LIST[1]}",
    "${#LIST[@]}",
  ])("init marks %s as unknown", (word) => {
    expect(argumentsInInit(`A=one; LIST=(a b); IFS=$(cat separators); curl ${word}`)).toEqual([UNKNOWN]);
  });

  test("init takes the false branch when a script tests whether $(id -u) equals 0", () => {
    expect(argumentsInInit('[ "$(id -u)" = 0 ] && curl root || curl other')).toEqual(["other"]);
    expect(argumentsInInit('[[ "$(id -u)" != 0 ]] && curl other || curl root')).toEqual(["other"]);
  });

  test("init passes a whole secret as an argument, but omits an argument with only part of a secret", () => {
    const secret = "correct horse";
    const place = { folder: projectOf({ "seed.js": "" }), variables: { SECRET: secret }, secrets: [secret] };
    const { launches, leftOut } = follow('node seed.js --password=$SECRET all "${SECRET% *}"', place);
    expect([launches[0]?.args, leftOut]).toEqual([[`--password=${secret}`, "all"], ["…"]]);
  });
});
