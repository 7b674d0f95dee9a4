import { expect, test } from "vitest";
import { lastWordsOf } from "../../../sim/services/machine-file/last-words.ts";

const STACK = "\n    at connect (db.js:3:9)\n    at main (server.js:8:1)";
const out = (text: string, atUs = 0) => ({ stream: "stdout", text, atUs });
const err = (text: string, atUs = 0) => ({ stream: "stderr", text, atUs });

test.each([
  ["nothing", [], ""],
  ["an error with fields", [err(`Error: no database${STACK} {\n  code: 'E1'\n}`)], "Error: no database"],
  [
    "an error after other words",
    [err(`cannot start: TypeError: x is null${STACK}`)],
    "cannot start: TypeError: x is null",
  ],
  [
    "a message of several lines",
    [err(`ZodError: [\n  "PORT is missing"\n]${STACK}`)],
    'ZodError: [ "PORT is missing" ]',
  ],
  [
    "an error before a farewell",
    [err(`Error: no key${STACK}`), out("closing"), err("exit after error")],
    "Error: no key",
  ],
  ["colours", [out("\u001b[31mERROR\u001b[39m no key"), out("bye")], "ERROR no key"],
  ["stderr before stdout", [err("set DATABASE_URL"), out("bye")], "set DATABASE_URL"],
  ["an error of long ago", [err(`Error: once${STACK}`), out("done", 5_000_000)], "done"],
  [
    "pino",
    [
      out(
        JSON.stringify({ level: 60, pid: 1, err: { message: "no key", stack: STACK }, msg: "cannot start" }),
      ),
      out('{"level":30,"msg":"bye"}'),
    ],
    "cannot start: no key",
  ],
  [
    "winston",
    [out('{"level":"error","message":"no key"}'), out('{"level":"info","message":"bye"}')],
    "no key",
  ],
])("a program's exit reason is extracted from output that contains %s", (_, writes, expected) => {
  expect(lastWordsOf(writes)).toBe(expected);
});
