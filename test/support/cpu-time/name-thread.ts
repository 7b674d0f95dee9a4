// Runs before each test file, and tells the reporter which operating system thread runs the file.
import { readlinkSync } from "node:fs";
import { basename } from "node:path";
import { beforeAll } from "vitest";

// oxlint-disable-next-line no-empty-pattern -- Vitest reads the names of fixtures from this pattern.
beforeAll(({}, file) => {
  Object.assign(file.meta, { thread: Number(basename(readlinkSync("/proc/thread-self"))) });
});
