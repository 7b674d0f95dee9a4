import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, type TestContext, test } from "vitest";
import { type ClusterCache, joinCluster } from "../../../src/index.ts";
import { NAMED_IDENTITY, TEST_IDENTITY } from "../../support/certificates.ts";

const QUIET = { onProblem() {} };

/**
 * The tests mostly wait for timers, so they run at the same time and each cleans up through its own context.
 */
function stopped(context: TestContext, cache: ClusterCache): ClusterCache {
  context.onTestFinished(() => cache.stop());
  return cache;
}

test.concurrent(
  "a node of a TLS cluster restarts from its log folder with its data and membership",
  async (context) => {
    const folder = mkdtempSync(join(tmpdir(), "cluster-"));
    context.onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    const options = { tls: TEST_IDENTITY, secret: "s", ...QUIET };
    const first = await joinCluster({
      ...options,
      listen: "127.0.0.1:0",
      name: "a",
      folder: join(folder, "a"),
    });
    const members = `127.0.0.1:${first.endpoint.port}`;
    const second = stopped(
      context,
      await joinCluster({
        ...options,
        listen: "127.0.0.1:0",
        name: "b",
        members,
        expect: 1,
        folder: join(folder, "b"),
      }),
    );
    await first.set("k", "v");
    expect(await second.get("k")).toBe("v");
    await first.stop();
    const again = stopped(
      context,
      await joinCluster({ ...options, listen: members, name: "a", folder: join(folder, "a") }),
    );
    expect(await again.get("k")).toBe("v");
    expect(again.members().members).toHaveLength(2);
    await expect(joinCluster({ ...options, listen: members })).rejects.toMatchObject({
      code: "not-joined",
      problem: "address-in-use",
      message: `cannot listen on ${members}: another program uses this port. Give each worker a port of its own, and stop the earlier node before a hot reload (docs/cache/embedding.md)`,
    });
  },
);

test.concurrent(
  "a joining node accepts a TLS certificate issued for the host name in the members option",
  async (context) => {
    const options = { tls: NAMED_IDENTITY, listen: "127.0.0.1:0", expect: 1, ...QUIET };
    const first = stopped(context, await joinCluster({ ...options, name: "a" }));
    const waiting = new AbortController();
    const second = await joinCluster({
      ...options,
      name: "b",
      members: `localhost:${first.endpoint.port}`,
      signal: waiting.signal,
      // Node a knows no name and calls back by address, so b rightly reports that a rejects its certificate.
      onProblem: ({ message }) =>
        message.includes("certificate") &&
        !message.includes("connection from") &&
        waiting.abort(new Error(message)),
    });
    expect(stopped(context, second).members().members).toHaveLength(2);
  },
);

test.concurrent(
  "a node does not start from a write-ahead log written with another replication factor",
  async (context) => {
    const folder = mkdtempSync(join(tmpdir(), "cluster-"));
    context.onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    const options = { listen: "127.0.0.1:0", name: "a", folder, ...QUIET };
    const first = await joinCluster({ ...options, expect: 1 });
    await first.set("k", "v");
    await first.stop();
    await expect(joinCluster({ ...options, expect: 3 })).rejects.toMatchObject({
      problem: "other-options",
      message: `the journal in ${folder} was written with replication 1, which cannot change: start this node with that, not with 3`,
    });
    const again = stopped(context, await joinCluster({ ...options, expect: 1 }));
    expect(await again.get("k")).toBe("v");
  },
);
