/**
 * Suggests a fix for an import that cannot be resolved. `npm install` is suggested only for valid package
 * names, because npm reads `a/b` as a GitHub repository.
 */
import { dirname, join } from "node:path/posix";
import { projectFiles } from "./module-files.ts";
import { packageAround, packageFolders, packageNameOf } from "./packages.ts";
import { isTypeScript, tsconfigOf } from "./tsconfig.ts";
import { tryOr } from "../../../../engine/kernel/try-or.ts";

const PACKAGE_NAME = /^(?:@[a-z\d][\w.-]*\/)?[a-z\d][\w.-]*$/i;

/** @param specifier a bare specifier, not a relative or absolute path */
export function adviceOnMissing(specifier: string, from: string): string {
  if (specifier.startsWith("#")) return 'map it to an existing file in "imports" of package.json';
  // A tsconfig.json that cannot be read declares no alias.
  const alias = tryOr(() => aliasOf(specifier, from), undefined);
  if (alias !== undefined) return alias;
  const name = packageNameOf(specifier);
  if (!PACKAGE_NAME.test(name)) return 'if it is a path alias, declare it in "paths" of tsconfig.json';
  const own = packageAround(projectFiles, dirname(from));
  const isFolder = (folder: string): boolean => projectFiles.kindOf(join(folder, name)) === "folder";
  if (own?.name === name || packageFolders(dirname(from)).some(isFolder))
    return `the package ${name} is there, but does not provide it: check its version, its "exports", and whether it is built`;
  if (isFolder(dirname(from)) || (own !== null && isFolder(own.folder)))
    return `to import from your folder ${name}, write a relative path, or set "baseUrl" in tsconfig.json`;
  return `if ${name === specifier ? "it" : name} is a package, run npm install ${name}`;
}

function aliasOf(specifier: string, from: string): string | undefined {
  const { paths = {}, allowJs } = tsconfigOf(from).options;
  const pattern = Object.keys(paths).find((each) => {
    const [start = "", end] = each.split("*");
    return end === undefined
      ? specifier === each
      : each !== "*" && specifier.startsWith(start) && specifier.endsWith(end);
  });
  if (pattern === undefined) return undefined;
  return isTypeScript(from) || allowJs === true
    ? `the alias "${pattern}" in "paths" of tsconfig.json leads to no file`
    : `the alias "${pattern}" of tsconfig.json applies to JavaScript files only with "allowJs"`;
}
