import { copyFileSync, existsSync, readFileSync, renameSync, rmSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { startNode } from "../../../src/command/start-node.ts";
import { createFileDisk } from "../../../src/storage/wal/file-disk.ts";
import { emptyFolder } from "../../support/cli.ts";

const ignore = () => {};
const MISTAKES: Record<string, (folder: string) => void> = {
  "moved away with its folder": (folder) => renameSync(folder, `${folder}.old`),
  deleted: (folder) => rmSync(join(folder, "log")),
  truncated: (folder) => truncateSync(join(folder, "log")),
  "replaced by a copy"(folder) {
    copyFileSync(join(folder, "log"), join(folder, "copy"));
    renameSync(join(folder, "copy"), join(folder, "log"));
  },
};

// Each case waits a second for the node's next attempt.
test.concurrent.for(Object.entries(MISTAKES))(
  "a running node reports and rewrites a log that was %s",
  async ([, mistake], context) => {
    const journal = join(emptyFolder(context), "node");
    const { cache, leave } = await startNode({ journal, policy: "quorum" }, ignore, ignore);
    await cache.set("before", 1);
    let events = "";
    cache.subscribe((event) => void (events += JSON.stringify(event)), { type: "cache.disk." });
    mistake(journal);
    await context.expect.poll(() => events).toContain("cache.disk.writable");
    expect(events).toContain("while the node was running");
    await context.expect.poll(() => existsSync(join(journal, "policy"))).toBe(true);
    await cache.set("after", 2);
    await leave();
    const next = await startNode({ journal }, ignore, ignore);
    context.onTestFinished(() => next.leave());
    expect([await next.cache.get("before"), await next.cache.get("after")]).toEqual([1, 2]);
  },
);

test.each(["deleted", "moved away with its folder", "replaced by a copy"])(
  "the next sync fails after the log file was %s, and succeeds after the log is rewritten",
  async (mistake) => {
    const folder = join(emptyFolder(), "node");
    const disk = createFileDisk(folder);
    onTestFinished(() => disk.close());
    const write = (byte: number) => Promise.all([disk.append(Uint8Array.of(byte)), disk.sync()]);
    await write(1);
    MISTAKES[mistake]?.(folder);
    await expect(write(2)).rejects.toThrow("while the node was running");
    await disk.replace([Uint8Array.of(1)]);
    await write(3);
    expect([...readFileSync(join(folder, "log"))]).toEqual([1, 3]);
  },
);
