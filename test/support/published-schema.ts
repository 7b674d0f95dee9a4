import { readFileSync } from "node:fs";
import { Ajv } from "ajv";
import { expect } from "vitest";

/**
 * Parses a command's `--json` output. Fails the test unless the output is one document that matches its
 * schema in docs/schemas.
 */
export function published<Result = unknown>(command: string, stdout: string): Result {
  const file = new URL(`../../docs/schemas/${command}.schema.json`, import.meta.url);
  const validate = new Ajv().compile(JSON.parse(readFileSync(file, "utf8")));
  const result: unknown = JSON.parse(stdout);
  validate(result);
  expect(validate.errors).toBeNull();
  return result as Result;
}
