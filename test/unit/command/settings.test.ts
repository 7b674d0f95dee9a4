import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, test } from "vitest";
import { stepsOf } from "../../support/doc-page.ts";
import { mergeSettings, parseBytes, UsageError } from "../../../src/command/settings.ts";

const folder = mkdtempSync(join(tmpdir(), "settings-"));
const config = join(folder, "cache.yaml");
afterAll(() => rmSync(folder, { recursive: true }));

describe("settings", () => {
  test("of a flag win over a variable, and that over the file", () => {
    writeFileSync(config, "port: 1\nhttp-port: 2\nmembers: [a:1, b:2]\nmax-memory: 1mb\n");
    const variables = { PHYXIUS_HTTP_PORT: "20", PHYXIUS_PORT: "10", PHYXIUS_CONFIG: config, HOME: "/" };
    // As the parser of the command line has them: those that were not given are there too.
    const flags = { port: 100, httpPort: undefined, maxMemory: undefined, config: undefined };
    expect(mergeSettings(flags, variables)).toEqual({
      port: 100,
      httpPort: 20,
      members: ["a:1", "b:2"],
      maxMemory: 1_048_576,
    });
  });

  test("may be as the page on the server shows them", () => {
    const [shown, encryption] = stepsOf("docs/server.md").filter((step) => step.kind === "yaml");
    writeFileSync(config, shown?.text ?? "");
    expect(mergeSettings({ config }, {})).toMatchObject({
      maxMemory: 512 * 1_048_576,
      members: ["cache.internal:7400"],
    });
    writeFileSync(config, encryption?.text ?? "");
    expect(mergeSettings({ config }, {})).toMatchObject({ tlsCa: "/etc/cache/ca.crt" });
  });

  test("may be left out altogether", () => {
    writeFileSync(config, "# nothing yet\n");
    expect(mergeSettings({ config }, {})).toEqual({});
  });

  test("of a file are what is written there", () => {
    writeFileSync(config, "password: 0123\nsecret: 1e3\nname: yes # so called\nzone: 'a: b'\njournal:\n");
    expect(mergeSettings({ config }, {})).toEqual({
      password: "0123",
      secret: "1e3",
      name: "yes",
      zone: "a: b",
    });
  });

  test("that are none say where they stand", () => {
    writeFileSync(config, "port: many\n");
    expect(() => mergeSettings({ config }, {})).toThrow(`${config}: port: expected a port`);
    writeFileSync(config, "name: [n1\n");
    expect(() => mergeSettings({ config }, {})).toThrow(/^--config .*yaml: .+ at line 2, column 1$/);
    writeFileSync(config, "- port\n");
    expect(() => mergeSettings({ config }, {})).toThrow('expected lines such as "port: 6379"');
    expect(() => mergeSettings({ config: join(folder, "none.yaml") }, {})).toThrow(UsageError);
    expect(() => mergeSettings({}, { PHYXIUS_PORT: "-1" })).toThrow("PHYXIUS_PORT: expected a port");
  });

  test("are not what Kubernetes says of a service with that name", () => {
    const variables = {
      PHYXIUS_PORT: "tcp://10.0.0.7:6379",
      PHYXIUS_CACHE_PORT: "tcp://10.0.0.7:6379",
      PHYXIUS_CACHE_PORT_6379_TCP_ADDR: "10.0.0.7",
      PHYXIUS_CACHE_SERVICE_HOST: "10.0.0.7",
      PHYXIUS_CACHE_SERVICE_PORT_REDIS: "6379",
      PHYXIUS_NAME: "n1",
    };
    expect(mergeSettings({}, variables)).toEqual({ name: "n1" });
  });

  test("are not passed over for looking like the address of such a service", () => {
    // The node would run alone, without a word.
    const members = "tcp://cache.internal:7400";
    expect(mergeSettings({}, { PHYXIUS_MEMBERS: members })).toEqual({ members: [members] });
  });

  test("have sizes as Redis reads them", () => {
    expect(["512mb", "1k", "1kb", "2GB", "100", "1.5mb"].map(parseBytes)).toEqual([
      536_870_912, 1000, 1024, 2_147_483_648, 100, 1_572_864,
    ]);
    for (const text of ["", "mb", "5tb", "-1mb", "1 000"]) expect(() => parseBytes(text)).toThrow(UsageError);
  });
});
