import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { givenSecrets } from "../../../sim/engine/text/secrets.ts";
import { forgetFileSecrets, noteFileSecrets } from "../../../sim/services/machine-file/given-secrets.ts";
import { forgetInputs, noteRead } from "../../../sim/services/nodejs/files/inputs.ts";
import { type Files, writeProject } from "../../support/project.ts";

/** Secret only because of its file: it has no secret name, and does not look random. */
const PHRASE = "blue horse, red stable";
const TOKEN = "Zq8vT3mK9xW2pL7rB4nY";
const CONFIG = JSON.stringify({ licence: PHRASE });

function forget(): void {
  forgetInputs();
  forgetFileSecrets();
  givenSecrets.forgetAll();
}

/** The values that are hidden after a program has read the first of the files. */
function secretsOf(ignored: string, files: Files): string[] {
  const folder = writeProject({ ...files, ".gitignore": ignored.replaceAll(" ", "\n") });
  execFileSync("git", ["init", "-q"], { cwd: folder });
  forget();
  onTestFinished(forget);
  noteRead(join(folder, Object.keys(files)[0] ?? ""));
  noteFileSecrets();
  return [...givenSecrets.values];
}

test.each<[string, string, Files]>([
  ["a file in a tracked folder named like build output", "public/c.json", { "public/c.json": CONFIG }],
  ["a file in such a folder below an ignored one", "keys/", { "keys/public/c.json": CONFIG }],
  ["an env file in build output", "dist/", { "dist/.env": `LICENCE=${PHRASE}` }],
  [
    "an env file in a built package",
    "dist/",
    { "dist/.env": `LICENCE=${PHRASE}`, "dist/package.json": "{}" },
  ],
  ["a copy of an ignored file", "dist/ db.json", { "dist/config/db.json": CONFIG, "config/db.json": CONFIG }],
  ["a copy from src", "dist/ db.json", { "dist/config/db.json": CONFIG, "src/config/db.json": CONFIG }],
  ["a nested copy", ".next/ db.json", { ".next/standalone/db.json": CONFIG, "db.json": CONFIG }],
])("the values of %s are secret", (_, ignored, files) => {
  expect(secretsOf(ignored, files)).toEqual([PHRASE]);
});

test("a module that was compiled from an ignored source file is secret like its source", () => {
  const code = `export const licence = "${TOKEN}";`;
  expect(secretsOf("dist/ local.ts", { "dist/local.js": code, "src/local.ts": code })).toEqual([TOKEN]);
  expect(secretsOf("dist/", { "dist/local.js": code, "src/local.ts": code })).toEqual([]);
});

test("a data file in build output yields its credentials, but not its paths or translations", () => {
  const data = {
    licence: TOKEN,
    db: { password: "blue-horse-stable" },
    "/api/token/route": "app/api/token/route.js",
    "main.js": "assets/main-3f9a8b7c1d2e4f60.js",
    forgotPassword: "Forgot your password?",
    title: PHRASE,
    url: "postgres://app:green-horse@db.example.com",
  };
  expect(secretsOf("build/", { "build/c.json": JSON.stringify(data) })).toEqual([
    TOKEN,
    "blue-horse-stable",
    "green-horse",
  ]);
});

const PADDING = "x".repeat(300_000);

test.each([
  ["c.json", JSON.stringify({ notes: PADDING, db: { password: PHRASE } })],
  ["c.yaml", `notes: ${PADDING}\ndb:\n  password: "${PHRASE}"`],
  [".env", `# ${PADDING}\nDB_PASSWORD=${PHRASE}`],
])("a large ignored %s yields the values that have secret names", (name, text) => {
  expect(secretsOf(name, { [name]: text })).toContain(PHRASE);
  expect(givenSecrets.values).not.toContain(PADDING);
});

test("a large data file that git tracks is not scanned", () => {
  expect(secretsOf("", { "c.json": JSON.stringify({ notes: PADDING, token: TOKEN }) })).toEqual([]);
});
