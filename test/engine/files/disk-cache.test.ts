import {
  chmodSync,
  chownSync,
  existsSync,
  readdirSync,
  readFileSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { TEMPORARY_FOLDER } from "../../../sim/engine/files/disk-cache-settings.ts";
import {
  cached,
  cacheFolder,
  fileWith,
  readEntry,
  removeOldest,
  writeEntry,
} from "../../../sim/engine/files/disk-cache.ts";
import { cliInProcess } from "../../cli/in-process.ts";
import { defined } from "../../support/defined.ts";
import { folderOf } from "../../support/folder-of.ts";

afterEach(() => void vi.unstubAllEnvs());

function emptyCache(): string {
  vi.stubEnv("CACHE_SIM_CACHE", folderOf({}));
  return defined(cacheFolder());
}

const filesIn = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, encoding: "utf8" })
    .map((name) => join(folder, name))
    .filter((path) => statSync(path).isFile());

function counter(): () => number {
  let count = 0;
  return () => ++count;
}

test("cached computes a result once per key, in files that only their owner can read", () => {
  const [folder, next] = [emptyCache(), counter()];
  expect([["a"], ["a"], ["b"], ["a"]].map((key) => cached(key, next))).toEqual([1, 1, 2, 1]);
  expect([folder, ...filesIn(folder)].map((path) => statSync(path).mode & 0o777)).toEqual([
    0o700, 0o600, 0o600,
  ]);
  chmodSync(folder, 0o755);
  expect([cached(["a"], next), statSync(folder).mode & 0o777]).toEqual([1, 0o700]);
});

test("a cache entry that is truncated, corrupted or belongs to another key counts as missing", () => {
  const folder = emptyCache();
  writeEntry(["a"], "the first");
  const [path = ""] = filesIn(folder);
  writeEntry(["b"], "the other");
  const whole = readFileSync(path);
  const damaged = [...whole.keys()].flatMap((at) => [
    whole.subarray(0, at),
    whole.with(at, (whole[at] ?? 0) ^ 1),
  ]);
  for (const bytes of [...damaged, readFileSync(defined(filesIn(folder).find((each) => each !== path)))]) {
    writeFileSync(path, bytes);
    expect(readEntry(["a"])).toBeUndefined();
  }
  writeFileSync(path, whole);
  expect(readEntry(["a"])).toBe("the first");
});

test.each(["off", "a file"])(
  "if the cache folder is %s, results are cached in a private temporary folder",
  (kind) => {
    vi.stubEnv("CACHE_SIM_CACHE", kind === "off" ? kind : join(folderOf({ file: "" }), "file"));
    const next = counter();
    expect([cached([kind], next), cached([kind], next)]).toEqual([1, 1]);
    expect(statSync(TEMPORARY_FOLDER).mode & 0o777).toBe(0o700);
  },
);

test.runIf(process.getuid?.() === 0)(
  "a cache folder owned by another user is neither read nor written",
  () => {
    const folder = emptyCache();
    writeEntry(["theirs"], "code");
    chownSync(folder, 65_534, 65_534);
    writeEntry(["ours"], "a secret");
    expect([readEntry(["theirs"]), readEntry(["ours"]), filesIn(folder).length]).toEqual([
      undefined,
      "a secret",
      1,
    ]);
  },
);

test("the disk cache rewrites a corrupted file at the same path", () => {
  emptyCache();
  const path = defined(fileWith(["library"], Buffer.from("code")));
  writeFileSync(path, "coda");
  expect([fileWith(["library"], Buffer.from("code")), readFileSync(path, "utf8")]).toEqual([path, "code"]);
});

test("the disk cache evicts the least recently used entries above its size limit", () => {
  const folder = emptyCache();
  for (const [index, name] of ["used", "old", "new"].entries()) {
    const before = existsSync(folder) ? filesIn(folder) : [];
    writeEntry([name], Buffer.alloc(2 ** 20));
    utimesSync(defined(filesIn(folder).find((path) => !before.includes(path))), index, index);
  }
  readEntry(["used"]);
  removeOldest(folder, 2.5 * 2 ** 20);
  expect(["used", "old", "new"].filter((name) => readEntry([name]) !== undefined)).toEqual(["used", "new"]);
});

test("clean deletes the cache entries and no neighbouring file", async () => {
  const folder = emptyCache();
  writeEntry(["a"], Buffer.alloc(1.5e6));
  writeFileSync(join(dirname(folder), "notes.txt"), "");
  expect(await cliInProcess(["clean"])).toMatchObject({ code: 0, stdout: `${folder}: 2 MB deleted\n` });
  expect(filesIn(dirname(folder))).toEqual([join(dirname(folder), "notes.txt")]);
});
