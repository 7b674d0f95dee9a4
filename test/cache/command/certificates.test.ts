import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createControlledClock, type Millis } from "@phyxius/clock";
import { expect, onTestFinished, test } from "vitest";
import { chainsOf, judge } from "../../../src/cluster/certificate-dates.ts";
import { Certificates } from "../../../src/command/certificates.ts";
import { TEST_IDENTITY } from "../../support/certificates.ts";

/**
 * Each is valid from 1 January of its first year to 1 January of its second. `root` signs `middle`, which
 * signs `node`.
 */
const dated = (...names: string[]): string =>
  names
    .map((name) =>
      readFileSync(new URL(`../../support/certificates/dated/${name}.pem`, import.meta.url), "utf8"),
    )
    .join("");
const SHORT = dated("node-2010-2011", "middle-2000-2014");
const LONG = dated("node-2010-2020", "middle-2000-2014");
const [OLD_ROOT, ROOT] = [dated("root-2000-2012"), dated("root-2000-2040")];

test.each<[string, string, string | undefined, string, string | null, string]>([
  ["a valid chain", SHORT, ROOT, "2010-06-01", null, "2011"],
  [
    "an early certificate",
    SHORT,
    ROOT,
    "2009-12-31",
    '"CN=node" of --tls-cert is not valid before 2010-01-01T00:00:00Z',
    "2011",
  ],
  [
    "an expired certificate",
    SHORT,
    undefined,
    "2011-01-02",
    '"CN=node" of --tls-cert expired on 2011-01-01T00:00:00Z',
    "2011",
  ],
  [
    "an expired intermediate",
    LONG,
    ROOT,
    "2015-01-01",
    '"CN=middle" of --tls-cert expired on 2014-01-01T00:00:00Z',
    "2014",
  ],
  [
    "an expired CA",
    LONG,
    OLD_ROOT,
    "2013-01-01",
    '"CN=root" of --tls-ca expired on 2012-01-01T00:00:00Z',
    "2012",
  ],
  ["an expired CA beside its renewal", LONG, OLD_ROOT + ROOT, "2013-01-01", null, "2014"],
  [
    "an unrelated CA beside an expired one",
    LONG,
    OLD_ROOT + dated("node-2010-2020"),
    "2013-01-01",
    '"CN=root" of --tls-ca expired on 2012-01-01T00:00:00Z',
    "2012",
  ],
])(
  "the certificate check reports the validity and earliest expiry of %s",
  (_name, cert, ca, date, problem, year) => {
    const verdict = judge(chainsOf(cert, ca), Date.parse(date));
    expect(verdict.problem).toBe(problem && `the certificate ${problem}`);
    expect(verdict.expiring.untilMs).toBe(Date.parse(year));
  },
);

function start(date: string) {
  const folder = mkdtempSync(join(tmpdir(), "certificates-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const settings = { tlsCert: join(folder, "cert"), tlsKey: join(folder, "key"), tlsCa: join(folder, "ca") };
  writeFileSync(settings.tlsCert, SHORT);
  writeFileSync(settings.tlsKey, TEST_IDENTITY.key);
  writeFileSync(settings.tlsCa, ROOT);
  let nowMs = Date.parse(date) as Millis;
  const clock = { ...createControlledClock(), now: () => ({ wallMs: nowMs, monoMs: nowMs }) };
  const lines: string[] = [];
  const certificates = Certificates.watch(settings, clock, (level, text) =>
    lines.push(`${level}: ${text}`),
  ) as Certificates;
  /** Returns the lines that were logged. */
  async function checkAt(time: string): Promise<string[]> {
    nowMs = Date.parse(time) as Millis;
    await certificates.check();
    return lines.splice(0);
  }
  return { certificates, checkAt, replace: (text: string) => writeFileSync(settings.tlsCert, text) };
}

test("a node warns daily before its certificate expires, is then unready, and recovers on renewal", async () => {
  const { certificates, checkAt, replace } = start("2010-06-01");
  const warning = expect.stringMatching(/^warn: .* expires on 2011-01-01/);
  expect(await checkAt("2010-12-17")).toEqual([]);
  expect(await checkAt("2010-12-19")).toEqual([warning]);
  expect(await checkAt("2010-12-19T12:00Z")).toEqual([]);
  expect(await checkAt("2010-12-20")).toEqual([warning]);
  expect(certificates.problem).toBeNull();
  expect(await checkAt("2011-01-02")).toEqual([expect.stringMatching(/^error: .* expired on 2011-01-01/)]);
  expect(certificates.problem).toContain("expired");
  replace(LONG);
  expect(await checkAt("2011-01-02")).toEqual([
    "info: the node has loaded new certificates",
    "info: the node's certificates are valid now",
  ]);
  expect([certificates.problem, certificates.expiryMs]).toEqual([null, Date.parse("2014")]);
  expect(certificates.identities.nodes?.cert).toBe(LONG);
});

test.each([
  ["half written", LONG.slice(0, 100)],
  ["for another key", ROOT],
  ["not valid yet", TEST_IDENTITY.cert],
])("a node keeps its certificate, and warns once, if the new one is %s", async (_name, text) => {
  const { certificates, checkAt, replace } = start("2010-06-01");
  replace(text);
  expect(await checkAt("2010-06-01")).toEqual([expect.stringMatching(/^warn: the node keeps its present/)]);
  expect(await checkAt("2010-06-02")).toEqual([]);
  expect([certificates.problem, certificates.identities.clients.cert]).toEqual([null, SHORT]);
});
