import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { runRecover } from "../../../src/command/backup/recover-command.ts";
import { runBackup, runRestore } from "../../../src/command/backup/remote-commands.ts";
import { restoreSnapshot } from "../../../src/command/backup/restore-snapshot.ts";
import { systemPlatform } from "../../../src/command/platform.ts";
import { startNode } from "../../../src/command/start-node.ts";
import { createCache } from "../../../src/index.ts";
import { createNodeSockets, type ServerOptions, startServer } from "../../../src/server/index.ts";
import { TEST_IDENTITY } from "../../support/certificates.ts";
import { emptyFolder } from "../../support/cli.ts";
import { connectRaw } from "../../support/raw-client.ts";

const newFile = () => join(emptyFolder(), "cache.snapshot");
const certificate = (name: string) => join(import.meta.dirname, "../../support/certificates", name);
const ignore = () => {};
const platform = systemPlatform();
const withoutPauses = { ...platform, clock: { ...platform.clock, sleep: async () => {} } };

async function serve(options: Partial<ServerOptions> = {}, setup: Parameters<typeof createCache>[0] = {}) {
  const cache = createCache({ policy: "paxos", ...setup });
  const server = await startServer({ cache, sockets: createNodeSockets(), port: 0, ...options });
  onTestFinished(() => server.stop(0).then(() => cache.stop()));
  return { cache, port: server.endpoint.port };
}

describe("backup and restore", () => {
  test("preserve binary data, hashes, other databases and expiry times", async () => {
    const [source, target, file] = [await serve(), await serve(), newFile()];
    const [writer, reader] = [await connectRaw(source.port), await connectRaw(target.port)];
    const binary = Buffer.from([0, 255, 13, 10, 133]);
    await writer.ask("SET", binary, binary);
    await writer.ask("SET", "text", "ü\u2028\r\n", "EX", "1000");
    await writer.ask("SELECT", "3");
    await writer.ask("HSET", "hash", "field", "value");
    expect(await runBackup(source, file)).toContain("Saved 3 values");
    expect(await runRestore(target, file, "keep-newer")).toContain("Restored 3 of 3 values");
    expect(await reader.ask("GET", binary)).toBe(`$5\r\n${binary.toString("latin1")}\r\n`);
    expect(await reader.ask("TTL", binary)).toBe(":-1\r\n");
    expect(await target.cache.get("text")).toBe("ü\u2028\r\n");
    expect(await reader.ask("TTL", "text")).toMatch(/^:(?:\d{3}|1000)\r/);
    await reader.ask("SELECT", "3");
    expect(await reader.ask("HGET", "hash", "field")).toBe("$5\r\nvalue\r\n");
  });

  async function backedUp() {
    const [source, file] = [await serve(), newFile()];
    for (let index = 0; index < 11; index++) await source.cache.set(`k${index}`, index);
    await runBackup(source, file);
    return { source, file };
  }

  test("a backup of a cluster that has lost its data fails and keeps the previous backup file", async () => {
    const [{ file }, emptied] = [await backedUp(), await serve()];
    const before = readFileSync(file);
    await emptied.cache.set("new", 1);
    await expect(runBackup(emptied, file)).rejects.toThrow(
      "11 unexpired values, but the cluster has only 1.",
    );
    expect(readFileSync(file)).toEqual(before);
    await emptied.cache.set("newer", 1);
    expect(await runBackup(emptied, file)).toContain("Saved 2");
  });

  test("a restore that stores nothing fails, unless the cluster has all values", async () => {
    const { source, file } = await backedUp();
    expect(await runRestore(source, file, "keep-newer")).toContain("already had 11");
    await source.cache.delete("k1");
    await expect(runRestore(source, file, "keep-newer")).rejects.toThrow("Pass --overwrite");
    const empty = newFile();
    await runBackup(await serve(), empty);
    await expect(runRestore(source, empty, "overwrite")).rejects.toThrow("no live values");
  });

  test("a restore that skips deleted keys reports the most keys that can be left without a value", async () => {
    const [{ file }, target] = [await backedUp(), await serve()];
    for (const key of ["k1", "k2"]) {
      await target.cache.set(key, "newer");
      await target.cache.delete(key);
    }
    expect(await runRestore(target, file, "keep-newer")).toContain(
      "up to 2 of the backup's 11 keys now have no value",
    );
  });

  test("a restore into too small a cluster fails", async () => {
    const [{ file }, small] = [
      await backedUp(),
      await serve({}, { eviction: "lru", limits: { recordsMax: 8 } }),
    ];
    await expect(runRestore(small, file, "overwrite")).rejects.toThrow("raise --max-memory");
  });

  test("need the password and a trusted certificate", async () => {
    const { key, cert } = TEST_IDENTITY;
    const { port } = await serve({ password: "kettle", sockets: createNodeSockets({ tls: { key, cert } }) });
    const backUp = (settings: object) => runBackup({ port, password: "kettle", ...settings }, newFile());
    const tlsCa = certificate("authority.pem");
    expect(await backUp({ tlsCa })).toContain("Saved 0");
    expect(await backUp({ tlsCert: certificate("node.pem"), host: "0.0.0.0" })).toContain("Saved 0");
    await expect(backUp({ tlsCert: certificate("name-only.pem") })).rejects.toThrow(
      "certificate is not the one",
    );
    await expect(backUp({ tlsCa: certificate("name-only.pem") })).rejects.toThrow("cannot connect");
    for (const password of ["teapot", undefined])
      await expect(backUp({ tlsCa, password })).rejects.toThrow("set PHYXIUS_PASSWORD");
  });

  test("a restore retries only the values that failed, and fails if any value is not restored", async () => {
    const [{ cache }, file] = [await serve(), newFile()];
    await cache.setMany([
      ["a", 1],
      ["b", 2],
    ]);
    await cache.exportTo(file);
    const restore = (results: (count: number) => readonly unknown[]) =>
      restoreSnapshot(withoutPauses, file, async ({ length }) => results(length) as never);
    const failure = { error: "no leader" };
    expect(await restore((count) => (count === 2 ? [failure, "stored"] : ["present"]))).toMatchObject({
      stored: 2,
      total: 2,
    });
    await expect(restore((count) => [failure, "stored"].slice(0, count))).rejects.toThrow(
      "1 of 2 values: no leader",
    );
    await expect(restore(() => ["stored", "undecidable"])).rejects.toThrow("pass --overwrite");
    writeFileSync(file, readFileSync(file).subarray(0, -5));
    await expect(restore(() => expect.unreachable())).rejects.toThrow("line 4 is damaged");
  });
});

describe("the recover command", () => {
  const recover = (journal: string, isConfirmed = true) =>
    runRecover({ journal }, { isConfirmed, print: ignore });

  async function survivor() {
    const journal = emptyFolder();
    const { cache, leave } = await startNode({ journal }, ignore, ignore);
    await cache.set("kept", "MARKER");
    await cache.set("tagged", 1, 900_000, { tags: ["t"] });
    await cache.deleteTag("t");
    await cache.namespace("users").set("cleared", 1);
    await cache.namespace("users").clear();
    await cache.namespace("users").set("kept", 2);
    await leave();
    return journal;
  }

  test("imports only live values at the next start, and keeps the old log", async () => {
    const journal = await survivor();
    const log = readFileSync(join(journal, "log"));
    await expect(recover(journal, false)).rejects.toThrow("nothing was changed");
    await recover(journal);
    await expect(recover(journal)).rejects.toThrow("not imported yet");
    const logs = readdirSync(journal).filter((name) => name.startsWith("log"));
    expect(logs.map((name) => readFileSync(join(journal, name)))).toEqual([log]);
    const { cache, leave } = await startNode({ journal }, ignore, ignore);
    onTestFinished(() => leave());
    expect((await cache.listKeys()).keys).toEqual(["kept"]);
    expect((await cache.listKeys({ namespace: "users" })).keys).toEqual(["kept"]);
    expect(existsSync(join(journal, "recovered.snapshot"))).toBe(false);
  });

  test("a node does not start if the import fails, and warns if the import conflicts with its values", async () => {
    const journal = await survivor();
    const file = join(journal, "recovered.snapshot");
    writeFileSync(file, "damaged");
    await expect(startNode({ journal }, ignore, ignore)).rejects.toThrow("the recovery is incomplete");
    const { cache } = await serve();
    await cache.set("kept", "from another survivor");
    await cache.exportTo(file);
    const lines: string[] = [];
    await (
      await startNode({ journal }, (level, text) => void lines.push(`${level} ${text}`), ignore)
    ).leave();
    expect(lines.at(-1)).toMatch(/^warn .*several nodes/);
  });

  test.each([
    ["deletes the log and raises the limit", "log", 100, 20],
    ["removes the snapshot", "recovered.snapshot", 8, 8],
  ])(
    "refuses to start a node that is too small for the recovered values until the operator %s",
    async (_, file, limit, keys) => {
      const journal = emptyFolder();
      const start = (recordsMax: number) =>
        startNode({ journal }, ignore, ignore, { eviction: "lru", limits: { recordsMax } });
      const old = await start(100);
      await old.cache.setMany(Array.from({ length: 20 }, (_, index) => [`k${index}`, index]));
      await old.leave();
      await recover(journal);
      await expect(start(8)).rejects.toThrow(
        /evicted \d+ values meanwhile.*raise --max-memory.*move .* away/,
      );
      // The resumed import evicts nothing more, but the values are still missing.
      await expect(start(8)).rejects.toThrow(/of the 20 values .* were evicted or deleted/);
      rmSync(join(journal, file));
      const { cache, leave } = await start(limit);
      onTestFinished(() => leave());
      expect((await cache.listKeys()).keys).toHaveLength(keys);
    },
  );

  test("rejects a damaged log and a folder without a log", async () => {
    const journal = await survivor();
    const log = readFileSync(join(journal, "log"));
    writeFileSync(join(journal, "log"), log.fill("X", log.indexOf("MARKER"), log.indexOf("MARKER") + 1));
    await expect(recover(journal)).rejects.toThrow("is damaged");
    await expect(recover(emptyFolder())).rejects.toThrow("has no write-ahead log");
  });
});
