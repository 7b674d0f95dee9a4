// The licences of the packages whose code is in the bundle: they ask to go with it.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const IN_PACKAGE = /^(.*\/node_modules\/((?:@[^/]+\/)?[^/]+))\//;

/**
 * @param {readonly string[]} files the modules of the bundle
 * @param {readonly string[]} others the notices of code that comes from no package
 */
export function noticesOf(files, others = []) {
  const folders = new Map();
  for (const file of files) {
    const [, folder, name] = IN_PACKAGE.exec(file.replaceAll("\\", "/")) ?? [];
    if (name !== undefined) folders.set(name, folder);
  }
  return [...folders]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([name, folder]) => noticeOf(name, folder))
    .concat(others)
    .join(`\n${"-".repeat(80)}\n\n`);
}

/** The licence's own text; a few packages only name it. */
function noticeOf(name, folder) {
  const { version, license, author } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
  const texts = readdirSync(folder)
    .filter((file) => /^(?:third-party-)?licen[cs]e(\.\w+)?$/i.test(file))
    .sort()
    .map((file) => readFileSync(join(folder, file), "utf8"));
  const text = texts.length === 0 ? `Author: ${author?.name ?? author}` : texts.join("\n");
  return `${name} ${version} (${license})\n\n${text.trim()}\n`;
}
