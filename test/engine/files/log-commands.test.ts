import { PassThrough } from "node:stream";
import fc from "fast-check";
import { expect, test } from "vitest";
import { guardStream, writeLogCommands } from "../../../sim/engine/files/output.ts";

const GITHUB = { GITHUB_ACTIONS: "true" };

function printed(env: NodeJS.ProcessEnv, ...pieces: (string | Uint8Array)[]): Buffer {
  const stream = new PassThrough();
  guardStream(stream, env);
  for (const piece of pieces) stream.write(piece);
  return stream.read() ?? Buffer.alloc(0);
}

/** As the runners parse a log. */
const commandsIn = (log: string): string[] =>
  log.split(/[\r\n]/).filter((line) => line.trimStart().startsWith("::") || /##(vso)?\[/.test(line));

test("CI log commands in a service's output are escaped only on a CI runner", () => {
  const text = "cannot index ##[error]x\n    ::error::y\nstd::vector at ::1\n";
  expect(String(printed(GITHUB, text))).toBe(
    "cannot index ##\\u005berror]x\n    :\\u003aerror::y\nstd::vector at ::1\n",
  );
  expect(String(printed({ TF_BUILD: "True" }, Buffer.from("##vso[task.complete]")))).toBe(
    "##vso\\u005btask.complete]",
  );
  expect(String(printed({}, text))).toBe(text);
});

test("no CI log command survives escaping, however the text is split into writes", () => {
  const piece = fc.string({
    unit: fc.constantFrom(":", "#", "##", "[", "vso", " ", "\u00a0", "\n", "\r", "x"),
    maxLength: 4,
  });
  fc.assert(
    fc.property(fc.array(piece), (pieces) => {
      expect(commandsIn(String(printed(GITHUB, ...pieces)))).toEqual([]);
    }),
    { seed: 1, numRuns: 1000 },
  );
});

test("escaping CI log commands preserves JSON values and binary output", () => {
  const data = { summary: "##[error]\n::error::" };
  expect(JSON.parse(String(printed(GITHUB, JSON.stringify(data, null, 2))))).toEqual(data);
  const bytes = Buffer.from("\xff##[", "latin1");
  expect(printed(GITHUB, bytes)).toEqual(bytes);
});

test("cache-sim's own CI annotations are written unescaped", () => {
  const stream = new PassThrough();
  guardStream(stream, GITHUB);
  writeLogCommands(stream, "::error file=a.js::b\n");
  expect(String(stream.read())).toBe("::error file=a.js::b\n");
});
