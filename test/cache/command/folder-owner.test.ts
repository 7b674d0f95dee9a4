import { chownSync, lstatSync, mkdirSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { systemPlatform } from "../../../src/command/platform.ts";
import { lockFolder } from "../../../src/storage/wal/folder-lock.ts";
import { emptyFolder } from "../../support/cli.ts";

const [UID, GID] = [61_234, 61_235];

function createFolders() {
  const outside = emptyFolder();
  const folder = join(outside, "journal");
  mkdirSync(folder);
  chownSync(folder, UID, GID);
  return { outside, folder, computer: systemPlatform(folder).computer };
}

describe.runIf(process.getuid?.() === 0)("a command that root runs on another user's folder", () => {
  test("gives that user the files and the lock that it creates there", async () => {
    const { folder, computer } = createFolders();
    const lock = await lockFolder(computer, folder, async () => {});
    await (await computer.open(join(folder, "log"), "w+")).close();
    await (await computer.open(join(folder, "spare"), "wx")).close();
    await computer.writeFile(join(folder, "copies"), "3");
    const owners = readdirSync(folder).map((name) => {
      const { uid, gid } = lstatSync(join(folder, name));
      return [name.split("-")[0], uid, gid];
    });
    await lock.release();
    expect(owners).toEqual(["copies", "log", "owner", "socket", "spare"].map((name) => [name, UID, GID]));
  });

  test("keeps a file that it writes elsewhere, also through a link in the folder", async () => {
    const { outside, folder, computer } = createFolders();
    await computer.writeFile(join(outside, "backup"), "values");
    await computer.symlink(join(outside, "backup"), join(folder, "link"));
    await computer.writeFile(join(folder, "link"), "values");
    expect(statSync(join(outside, "backup")).uid).toBe(0);
  });
});
