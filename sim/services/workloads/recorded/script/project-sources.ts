/**
 * What a project's own code and schema say already. Only that may stay in a script: git has it anyway.
 * Comments, tests, data files and what git ignores do not count, since a recording's values end up in those too.
 */
import { type Dirent, readdirSync, readFileSync, statSync } from "node:fs";
import { ignoredAmong } from "../../../../engine/files/git-ignore.ts";
import { groupBy, memoized } from "../../../../engine/kernel/collections.ts";
import { basename, hostPath, join, relative } from "../../../nodejs/host/paths.ts";
import { oxc } from "../../../nodejs/program/transform/syntax.ts";
import { stemOf } from "../../openapi/json.ts";

export interface Sources {
  /** Whether they have exactly this text, as whole words. */
  has(text: string): boolean;
  /** Any number is somewhere in a large program, so it counts only close to the name of its field. */
  hasNumber(text: string, field: string): boolean;
  /** Whether they have this word of a route or name of a field, in any case and also as a plural or a part of a file's path. */
  hasName(name: string): boolean;
  /** The same of the packages that the program has loaded, which may bring routes and fields. Undefined before it has run. */
  readonly packagesHaveName?: ((name: string) => boolean) | undefined;
  /** Whether those have this word as a whole string in quotes, as an SDK has the statuses of its provider. */
  readonly packagesQuote?: ((word: string) => boolean) | undefined;
}

export interface Project {
  readonly folders: readonly string[];
  /** The recording, whatever its name. Absolute. */
  readonly recording?: string | undefined;
  /** For requests that tests have sent. */
  readonly countsTests?: boolean;
  /** The files that the program has read while it ran. */
  readonly loaded?: readonly string[] | undefined;
}

const CODE = /\.[cm]?[jt]sx?$/;
const SCHEMA_OR_TEMPLATE =
  /\.(?:sql|prisma|graphqls?|gql|proto|ejs|pug|hbs|handlebars|njk|liquid|vue|svelte|astro)$/;
const DATA = /\.(?:json|ya?ml)$/;
const KINDS = [CODE, SCHEMA_OR_TEMPLATE, DATA];
const IMPORTED_JSON = /\b(?:require\(|import\(|from)\s*["'][^"'\n]*\/([^"'/\n]+\.json)["']/g;
/** How OpenAPI, JSON Schema and the content types of Strapi begin. */
const DESCRIPTION = /^[\s{]*["']?(?:openapi|swagger|\$schema|collectionName)["']? *:/m;
const TESTS = /(?:^|\/)(?:__tests__|tests?|e2e|cypress)\/|\.(?:test|spec|cy)\.\w+$/;
const MACHINE_FILE = /\.sim\.\w+$/;
const DUMP = /^-- (?:PostgreSQL database|MySQL|MariaDB) dump|^PRAGMA foreign_keys=OFF;/m;
const ROWS = /^COPY .* FROM stdin;$[^]*?^\\\.$|^(?:INSERT|REPLACE) INTO [^]*?\);$/gm;
const WORD = /[\p{L}\p{N}_]+/gu;
const IN_WORD = /[\p{L}\p{N}_]/u;
const NEAR_LENGTH = 60;
/** A larger file is a bundle or data. */
const FILE_BYTES_MAX = 2_000_000;
const ENTRIES_MAX = 50_000;

interface SourceFile {
  readonly text: string;
  /** Without comments and rows. Parsing is slow and few words are asked for, so only a file that has one is parsed. */
  readonly meant: () => string;
}

/** @param texts code without its comments, and schemas */
export const sourcesOf = (texts: readonly string[]): Sources =>
  sourcesIn(texts.map((text) => ({ text, meant: () => text })));

/** @param paths of the files, which name routes in some frameworks */
function sourcesIn(files: readonly SourceFile[], paths: readonly string[] = []): Sources {
  const words = new Set<string>();
  for (const { text } of files) for (const word of text.match(WORD) ?? []) words.add(word);
  const byStem = groupBy([...words], stemOf);
  const inPaths = new Set(paths.join(" ").match(WORD)?.map(stemOf));
  const isIn = searchIn(files);
  const has = (text: string): boolean =>
    (text.match(WORD) ?? []).every((word) => words.has(word)) && isIn(text);
  const isNear = (all: string, text: string, field: string): boolean =>
    occursIn(all, text, (at) =>
      occursIn(all.slice(Math.max(0, at - NEAR_LENGTH), at + text.length + NEAR_LENGTH), field),
    );
  return {
    has,
    hasNumber: (text, field) =>
      field !== "" &&
      has(field) &&
      has(text) &&
      files.some((file) => isNear(file.text, text, field) && isNear(file.meant(), text, field)),
    hasName: (name) =>
      isMadeOf(name, (word) => inPaths.has(stemOf(word)) || (byStem.get(stemOf(word))?.some(isIn) ?? false)),
  };
}

export const NO_SOURCES = sourcesOf([]);

/** It may start git, so not during a run. */
export function readSources({ folders, recording, countsTests = false, loaded }: Project): Sources {
  const found = new Map(
    folders
      .flatMap((folder) => filesIn(folder).map((path) => [path, relative(folder, path)] as const))
      .filter(
        ([path, name]) =>
          !MACHINE_FILE.test(name) && (countsTests || !TESTS.test(name)) && !isSameFile(path, recording),
      ),
  );
  const files = new Map(
    [...found.keys()].flatMap((path) => (DATA.test(path) ? [] : [[path, sourceFileOf(path)]])),
  );
  const imported = new Set(
    [...files.values()].flatMap(({ text }) => [...text.matchAll(IMPORTED_JSON)].map(([, name]) => name)),
  );
  for (const path of [...found.keys()].filter((each) => DATA.test(each))) {
    const file = sourceFileOf(path);
    if (DESCRIPTION.test(file.text) || imported.has(basename(path))) files.set(path, file);
  }
  const own = sourcesIn(
    [...files.values()],
    [...[...files.keys()].map((path) => found.get(path) ?? ""), ...[...found.keys()].flatMap(packageNameIn)],
  );
  if (loaded === undefined) return own;
  const isInPackages = searchIn(
    loaded
      .filter((path) => CODE.test(path) && !files.has(path) && !MACHINE_FILE.test(path))
      .map(sourceFileOf),
  );
  return {
    ...own,
    packagesQuote: (word) => isInPackages(`"${word}"`) || isInPackages(`'${word}'`),
    packagesHaveName: (name) => isMadeOf(name, (word) => own.hasName(word) || isInPackages(word)),
  };
}

/** A service is often named after its resource. The scope is left out, since it may be a person's user name. */
function packageNameIn(path: string): string[] {
  if (basename(path) !== "package.json") return [];
  try {
    const { name } = JSON.parse(textOf(path).trim()) as { name?: unknown };
    return typeof name === "string" ? [name.replace(/^@.*\//, "")] : [];
  } catch {
    return [];
  }
}

/** Programs put names together, as `createOneNote`, `note_ids` or `notes.list`. */
function isMadeOf(name: string, has: (word: string) => boolean): boolean {
  const hasAll = (parts: readonly string[]): boolean =>
    parts.every((part) => /^\d{0,2}$/.test(part) || has(part));
  return (name.match(/[\p{L}\p{N}_-]+/gu) ?? []).every(
    (word) => hasAll([word]) || hasAll(word.split(/[-_]|(?<=\p{Ll})(?=[\p{Lu}\d])/u)),
  );
}

function occursIn(text: string, part: string, fits: (at: number) => boolean = () => true): boolean {
  if (part === "") return true;
  for (let at = text.indexOf(part); at >= 0; at = text.indexOf(part, at + 1))
    if (!IN_WORD.test(text.charAt(at - 1) + text.charAt(at + part.length)) && fits(at)) return true;
  return false;
}

function searchIn(files: readonly SourceFile[]): (text: string) => boolean {
  const known = new Map<string, boolean>();
  return (text) =>
    memoized(known, text, () =>
      files.some((file) => occursIn(file.text, text) && occursIn(file.meant(), text)),
    );
}

function sourceFileOf(path: string): SourceFile {
  const text = textOf(path);
  let meant: string | undefined;
  return { text, meant: () => (meant ??= CODE.test(path) ? withoutComments(path, text) : withoutRows(text)) };
}

const withoutRows = (text: string): string => (DUMP.test(text) ? text.replaceAll(ROWS, "") : text);

function withoutComments(path: string, text: string): string {
  const { comments } = oxc().parseSync(path, text, { sourceType: "unambiguous" });
  return [0, ...comments.map(({ end }) => end)]
    .map((start, at) => text.slice(start, comments[at]?.start))
    .join(" ");
}

/** What cannot be read keeps no value. */
function textOf(path: string): string {
  try {
    return statSync(hostPath(path)).size > FILE_BYTES_MAX ? "" : readFileSync(hostPath(path), "utf8");
  } catch {
    return "";
  }
}

function isSameFile(path: string, other: string | undefined): boolean {
  if (other === undefined) return false;
  const [a, b] = [path, other].map((each) =>
    statSync(hostPath(each), { bigint: true, throwIfNoEntry: false }),
  );
  return a?.ino === b?.ino && a?.dev === b?.dev;
}

/** Those that git does not ignore, level by level, so that it is asked once for each and no ignored folder is entered. */
export function filesIn(root: string): string[] {
  let [folders, files, count] = [[root], [] as string[], 0];
  while (folders.length > 0 && count < ENTRIES_MAX) {
    const entries = folders.flatMap((folder) =>
      entriesOf(folder)
        .filter(
          (entry) => entry.isDirectory() || (entry.isFile() && KINDS.some((kind) => kind.test(entry.name))),
        )
        .filter(({ name }) => !/^\.|^node_modules$/.test(name))
        .map((entry) => ({ path: join(folder, entry.name), isFolder: entry.isDirectory() })),
    );
    const ignored = ignoredAmong(entries.map(({ path }) => path));
    const kept = entries.filter(({ path }) => !ignored.has(path));
    count += entries.length;
    folders = kept.flatMap(({ path, isFolder }) => (isFolder ? path : []));
    files = files.concat(kept.flatMap(({ path, isFolder }) => (isFolder ? [] : path)));
  }
  return files;
}

function entriesOf(folder: string): Dirent[] {
  try {
    return readdirSync(hostPath(folder), { withFileTypes: true }).toSorted((a, b) =>
      a.name < b.name ? -1 : 1,
    );
  } catch {
    // The volume of a container often belongs to another user.
    return [];
  }
}
