import { X509Certificate } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { identitiesOf } from "../../../src/command/tls.ts";
import { TEST_IDENTITY } from "../../support/certificates.ts";

const folder = mkdtempSync(join(tmpdir(), "tls-"));
afterAll(() => rmSync(folder, { recursive: true }));

function file(name: string, text: string | Buffer): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

test("an empty TLS file, or a CA file without a certificate, is rejected at startup", () => {
  const { cert, key, ca } = TEST_IDENTITY;
  const whole = { tlsCert: file("cert", cert), tlsKey: file("key", key), tlsCa: file("ca", ca) };
  expect(identitiesOf(whole)?.nodes).toMatchObject(TEST_IDENTITY);
  const empty = file("empty", "");
  expect(() => identitiesOf({ ...whole, tlsKey: empty })).toThrow(`--tls-key ${empty}: the file is empty`);
  expect(() => identitiesOf({ ...whole, tlsCert: empty })).toThrow(`--tls-cert ${empty}: the file is empty`);
  expect(() => identitiesOf({ ...whole, tlsCa: empty })).toThrow(`--tls-ca ${empty}: the file is empty`);
  expect(() => identitiesOf({ ...whole, tlsCa: whole.tlsKey })).toThrow(
    /^--tls-ca .*: expected a certificate/,
  );
});

test("PEM files saved on Windows are accepted, and a binary DER certificate is rejected", () => {
  const { cert, key, ca } = TEST_IDENTITY;
  const notes = "friendlyName: M\xfcller\n";
  const files = {
    tlsCert: file("cert", Buffer.from(`\uFEFF${cert.replaceAll("\n", "\r\n")}`, "utf16le")),
    tlsKey: file("key", `\uFEFF${key.replaceAll("\n", "\r")}`),
    tlsCa: file("ca", Buffer.from(notes + ca, "latin1")),
  };
  expect(identitiesOf(files)?.nodes).toMatchObject({ cert, key, ca: expect.stringContaining(ca) as string });
  const der = file("der", new X509Certificate(cert).raw);
  expect(() => identitiesOf({ ...files, tlsCert: der })).toThrow(
    `--tls-cert ${der}: expected PEM, got a binary`,
  );
});
