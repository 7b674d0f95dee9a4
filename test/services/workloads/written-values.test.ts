import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parseEnvFile } from "../../../sim/engine/files/env-file.ts";
import { encoded } from "../../../sim/services/workloads/recorded/replay/encode-request.ts";
import { parseScript, scriptText } from "../../../sim/services/workloads/recorded/script/script-file.ts";
import { readValues } from "../../../sim/services/workloads/recorded/script/values-file.ts";
import { defined } from "../../support/defined.ts";
import { writeProject } from "../../support/project.ts";

const stepsOf = (fields: string, request = "POST /a") =>
  parseScript(`requests:\n  - request: ${request}\n    ${fields.replaceAll("\n", "\n    ")}\n`);
const sent = (fields: string, request?: string) => encoded(defined(stepsOf(fields, request)[0]));

test.each(
  "01234 1e3 0x10 0o17 1.10 1.0 -0 +4860123 9007199254740993 .inf 12e999 True false null ~ 7".split(" "),
)("the YAML value %s is sent verbatim in queries, headers and forms", (value) => {
  const pair = `v=${encodeURIComponent(value)}`;
  expect(
    sent(`query: { v: ${value} }\nheaders: { v: ${value} }\nform: { v: [${value}, ${value}] }`),
  ).toMatchObject({
    target: `/a?${pair}`,
    headers: { v: value },
    body: `${pair}&${pair}`,
  });
  expect(Buffer.from(defined(sent(`multipart: { v: ${value} }`).body)).toString()).toContain(
    `\r\n\r\n${value}\r\n`,
  );
  expect(sent(`text: ${value}`).body).toBe(value);
  const steps = stepsOf(`form: { v: ${value} }`);
  expect(parseScript(scriptText(steps))).toEqual(steps);
});

test("a request written in YAML is sent with its empty fields, leading zeros and repeated query names intact", () => {
  expect(sent("query: { a: &zip 007 }\nform:\n  note:\n  zip: *zip", "POST /a/01?t=1&t=02")).toMatchObject({
    target: "/a/01?t=1&t=02&a=007",
    body: "note=&zip=007",
  });
});

test("a YAML value that is not a valid JSON number is sent as a JSON string", () => {
  const list = "[01234, +4860123, 0x10, 9007199254740993, .nan, 1.10, 1e3, -2, 0, true, ~]";
  const json = '["01234","+4860123","0x10","9007199254740993",".nan",1.1,1000,-2,0,true,null]';
  expect(sent(`json: ${list}`).body).toBe(json);
  expect(sent(`query: { input: { a: ${list} } }`).target).toBe(
    `/a?input=${encodeURIComponent(`{"a":${json}}`)}`,
  );
});

test("a no-break space or a Markdown fence in a request file is reported with its line", () => {
  expect(() => stepsOf("form:\n  a: 1\n  \u00A0b: 2")).toThrow("line 5: a no-break space");
  expect(() => stepsOf("form:\u00A0{ a: 1 }\nas: b")).toThrow("line 3: a no-break space");
  expect(() => parseScript("```yaml\nrequests:\n  - request: GET /a\n```\n")).toThrow(
    "line 1: a Markdown code fence",
  );
});

const SAVED: [string, (text: string) => Buffer][] = [
  ["a byte order mark", (text) => Buffer.from(`\uFEFF${text}`)],
  ["UTF-16 and CRLF", (text) => Buffer.from(`\uFEFF${text.replaceAll("\n", "\r\n")}`, "utf16le")],
  ["lines of spaces", (text) => Buffer.from(` \t\n${text.replaceAll("\n", " \n  \n")}`)],
];

test.each(SAVED)("env files and private value files are read correctly with %s", (_, save) => {
  expect(parseEnvFile(save("A='pä$s#'\nB='${A}'\nC=3\n"))).toEqual({ A: "pä$s#", B: "${A}", C: "3" });
  const folder = writeProject({ ".cache-sim/a.json": "" });
  writeFileSync(join(folder, ".cache-sim/a.json"), save('{"post":\n["ä"]}\n'));
  expect(readValues(join(folder, "a.yaml"))).toEqual(new Map([["post", ["ä"]]]));
});

test("a Latin-1 env file is rejected with the position of the invalid byte", () => {
  expect(() => parseEnvFile(Buffer.from("A=1\nB=pä\n", "latin1"))).toThrow("env file:2:4: not UTF-8 text");
});
