import { readFileSync } from "node:fs";
import { Ajv } from "ajv";
import { expect } from "vitest";

/** What a command has printed with `--json`. Fails unless it is one document that fits the schema in docs/schemas. */
export function published<Result = unknown>(command: string, stdout: string): Result {
  const file = new URL(`../../docs/schemas/${command}.schema.json`, import.meta.url);
  const validate = new Ajv().compile(JSON.parse(readFileSync(file, "utf8")));
  const result: unknown = JSON.parse(stdout);
  validate(result);
  expect(validate.errors).toBeNull();
  return result as Result;
}
