/**
 * The text of a project's own code and schemas. Only values found there may stay in a script, since git has
 * them anyway. Comments, tests, data files and git-ignored files do not count, because recorded values can
 * end up in those too.
 */
import { type Dirent, readdirSync, readFileSync, statSync } from "node:fs";
import { tryOr } from "../../../../engine/kernel/try-or.ts";
import { ignoredAmong } from "../../../nodejs/files/git-ignore.ts";
import { groupBy, memoized } from "../../../../engine/kernel/collections.ts";
import { tryJson } from "../../../../engine/text/try-json.ts";
import { basename, hostPath, join, relative } from "../../../nodejs/host/paths.ts";
import { oxc } from "../../../../engine/files/syntax.ts";
import { fieldsOf, stemOf } from "../../openapi/json.ts";

export interface Sources {
  /** Whether the sources contain exactly this text, as whole words. */
  has(text: string): boolean;
  /**
   * Whether the number appears near its field name. Almost any number appears somewhere in a large program.
   */
  hasNumber(text: string, field: string): boolean;
  /**
   * Whether the sources or their file paths contain this route word or field name, ignoring case and plurals.
   */
  hasName(name: string): boolean;
  /**
   * Like `hasName`, but also searches the loaded packages, which may add routes and fields. Undefined before
   * the program has run.
   */
  readonly packagesHaveName?: ((name: string) => boolean) | undefined;
  /** Whether a loaded package has this word as a string literal, as an SDK has its API's status names. */
  readonly packagesQuote?: ((word: string) => boolean) | undefined;
}

export interface Project {
  readonly folders: readonly string[];
  /** The absolute path of the recording, which is excluded from the sources. */
  readonly recording?: string | undefined;
  /** Whether test files count as sources. Set when the requests came from tests. */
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
/** Recognizes OpenAPI documents, JSON Schemas and Strapi content types by a leading key. */
const DESCRIPTION = /^[\s{]*["']?(?:openapi|swagger|\$schema|collectionName)["']? *:/m;
const TESTS = /(?:^|\/)(?:__tests__|tests?|e2e|cypress)\/|\.(?:test|spec|cy)\.\w+$/;
const MACHINE_FILE = /\.sim\.\w+$/;
const DUMP = /^-- (?:PostgreSQL database|MySQL|MariaDB) dump|^PRAGMA foreign_keys=OFF;/m;
const ROWS = /^COPY .* FROM stdin;$[^]*?^\\\.$|^(?:INSERT|REPLACE) INTO [^]*?\);$/gm;
const WORD = /[\p{L}\p{N}_]+/gu;
const IN_WORD = /[\p{L}\p{N}_]/u;
const NEAR_LENGTH = 60;
/** Larger files are skipped as bundles or data. */
const FILE_BYTES_MAX = 2_000_000;
const ENTRIES_MAX = 50_000;

interface SourceFile {
  readonly text: string;
  /**
   * Returns the text without comments and SQL dump rows. It is lazy because parsing is slow, and needed only
   * after a match.
   */
  readonly meant: () => string;
}

/** @param texts schemas, and code with its comments removed */
export const sourcesOf = (texts: readonly string[]): Sources =>
  sourcesIn(texts.map((text) => ({ text, meant: () => text })));

/** @param paths the file paths, which define routes in some frameworks */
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

/** Reads the project's sources. This may spawn git, so it must not be called during a run. */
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

/**
 * Returns the package name, since a service is often named after its resource. Omits the scope, which may be
 * a person's user name.
 */
function packageNameIn(path: string): string[] {
  if (basename(path) !== "package.json") return [];
  const { name } = fieldsOf(tryJson(textOf(path).trim()));
  return typeof name === "string" ? [name.replace(/^@.*\//, "")] : [];
}

/**
 * Checks a name whole or part by part, since programs compose names such as `createOneNote`, `note_ids` or
 * `notes.list`.
 */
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

/** Treats an unreadable or oversized file as empty. */
function textOf(path: string): string {
  return tryOr(
    () => (statSync(hostPath(path)).size > FILE_BYTES_MAX ? "" : readFileSync(hostPath(path), "utf8")),
    "",
  );
}

function isSameFile(path: string, other: string | undefined): boolean {
  if (other === undefined) return false;
  const [a, b] = [path, other].map((each) =>
    statSync(hostPath(each), { bigint: true, throwIfNoEntry: false }),
  );
  return a?.ino === b?.ino && a?.dev === b?.dev;
}

/**
 * Lists the source files that git does not ignore. Walks level by level, to call git once per level and skip
 * ignored folders.
 */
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
  // Skip unreadable folders. A container's volume often belongs to another user.
  const entries = tryOr(() => readdirSync(hostPath(folder), { withFileTypes: true }), []);
  return entries.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}
