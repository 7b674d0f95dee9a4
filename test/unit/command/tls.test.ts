import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { identitiesOf } from "../../../src/command/tls.ts";
import { TEST_IDENTITY } from "../../support/certificates.ts";

const folder = mkdtempSync(join(tmpdir(), "tls-"));
afterAll(() => rmSync(folder, { recursive: true }));

function file(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

test("files with which no connection could ever be made are refused at the start", () => {
  const { cert, key, ca } = TEST_IDENTITY;
  const whole = { tlsCert: file("cert", cert), tlsKey: file("key", key), tlsCa: file("ca", ca) };
  expect(identitiesOf(whole).nodes).toMatchObject(TEST_IDENTITY);
  const empty = file("empty", "");
  expect(() => identitiesOf({ ...whole, tlsKey: empty })).toThrow(`--tls-key ${empty}: the file is empty`);
  expect(() => identitiesOf({ ...whole, tlsCert: empty })).toThrow(`--tls-cert ${empty}: the file is empty`);
  expect(() => identitiesOf({ ...whole, tlsCa: empty })).toThrow(`--tls-ca ${empty}: the file is empty`);
  expect(() => identitiesOf({ ...whole, tlsCa: whole.tlsKey })).toThrow(
    /^--tls-ca .*: expected a certificate/,
  );
});
