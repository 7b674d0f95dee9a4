import { expect, test } from "vitest";
import { hideInSource } from "../../../sim/engine/files/source-secrets.ts";
import { Secrets } from "../../../sim/engine/text/secrets.ts";

const shown = (file: string, text: string): string =>
  hideInSource(file, text, (data) => new Secrets().hideIn(data));

test.each([
  'const password: string =\n  "@";',
  'const key = process.env["API_KEY"] ?? "@";',
  'const { DB_PASSWORD = "@", PORT = "80" } = process.env;',
  'headers.set("authorization", `@`); // é',
  'connect({ user: "é", password: "@" });',
  "if (given.token === '@') go(`a${b}c`);",
  "// password=@ for now",
  "const token = await fetch('/token', { headers: { authorization: `Bearer ${token}` } });",
])("source code in a report has its secrets hidden and is otherwise unchanged: %s", (text) => {
  for (const file of text.includes(": string") ? ["a.ts"] : ["a.ts", "a.mjs"]) {
    expect(shown(file, text.replace("@", "hunter"))).toBe(text.replace("@", "[hidden]"));
  }
});

test("hiding a multi-line secret preserves line numbers", () => {
  const text = shown(
    "a.ts",
    "const pem = `-----BEGIN PRIVATE KEY-----\nMIIabc\n-----END PRIVATE KEY-----`;\ngo();",
  );
  expect(text).not.toContain("MII");
  expect(text.split("\n")[3]).toBe("go();");
});
