/** Finds the Markdown pages of the repository and their links. All paths are relative to its root. */
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../..", import.meta.url));

export const markdownIn = (folder: string): string[] =>
  readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (!entry.isDirectory()) return path.endsWith(".md") ? [path] : [];
    return /^(?:\.|node_modules$|dist$)/.test(entry.name) ? [] : markdownIn(path);
  });

export const proseOf = (page: string): string =>
  readFileSync(join(root, page), "utf8").replaceAll(/^(`{3,})[\s\S]*?^\1$/gm, "");

/** The relative links of a page, with their targets as paths from the root. */
export function linksOf(page: string): { page: string; target: string; heading: string | undefined }[] {
  return [...proseOf(page).matchAll(/\]\(([^)\s]+)[^)]*\)/g)]
    .map((link) => link[1] as string)
    .filter((link) => !/^[a-z]+:/.test(link))
    .map((link) => {
      const [file = "", heading] = link.split("#");
      return { page, target: file === "" ? page : join(dirname(page), file), heading };
    });
}
