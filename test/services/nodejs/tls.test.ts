import { expect, test } from "vitest";
import { createMachines } from "../../../sim/services/nodejs/machines.ts";
import { fixture } from "../support/node-fixture.ts";

const UNTIL_US = 200_000_000;

async function talk(env: Readonly<Record<string, string>>, network = {}) {
  const { kernel, written, endings } = createMachines({
    programs: { server: await fixture("secure-server.mjs"), client: await fixture("secure-client.mjs") },
    env,
    network,
  });
  await kernel.run(UNTIL_US);
  expect(endings).toMatchObject([{ machine: "client", code: 0 }]);
  const textOf = (stream: string): string =>
    written.flatMap((each) => (each.stream === stream ? [each.text] : [])).join("");
  return { text: textOf("stdout"), warnings: textOf("stderr"), digest: kernel.digest() };
}

test("a TLS certificate expires by the virtual clock, not the real one", async () => {
  // It is good until a minute after the start.
  const { text } = await talk({ CERTIFICATE: "brief" });
  expect(text).toBe("/first\n/second\nCERT_HAS_EXPIRED\nCERT_HAS_EXPIRED\n");
});

test("NODE_EXTRA_CA_CERTS adds a CA, and NODE_TLS_REJECT_UNAUTHORIZED=0 disables verification", async () => {
  const all = "/first\n/second\n/third\n/fetched\n";
  const NODE_EXTRA_CA_CERTS = "certificates/authority.pem";
  expect((await talk({ NODE_EXTRA_CA_CERTS })).text).toBe(all);
  const careless = await talk({ NODE_TLS_REJECT_UNAUTHORIZED: "0", CERTIFICATE: "brief" });
  expect(careless.text).toBe(all);
  expect(careless.warnings.match(/Warning: Setting the NODE_TLS_REJECT_UNAUTHORIZED/g)).toHaveLength(1);
});

test("a missing NODE_EXTRA_CA_CERTS file only causes a warning", async () => {
  const { text, warnings } = await talk({ NODE_EXTRA_CA_CERTS: "nowhere.pem" });
  expect(text).toBe((await talk({})).text);
  expect(warnings).toContain("Warning: Ignoring extra certs from `nowhere.pem`");
});

test("TLS runs are repeatable on a bandwidth-limited network despite varying signature lengths", async () => {
  const network = { loss: 0.1, bytesPerSecond: 10_000 };
  const first = await talk({}, network);
  for (let i = 0; i < 5; i++) expect(await talk({}, network)).toEqual(first);
});
