/**
 * Copies a fixture, and renames its tables, columns, routes, fields and statuses with meaningless or
 * misleading words.
 */
import { createHash } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";

/** Patterns that find the names that a fixture declares. */
const DECLARATIONS = [
  /create table (?:if not exists )?(\w+)/g,
  /[(,] ?(\w+) (?=serial|uuid|int|text|bool|jsonb|timestamptz)/g,
  /(?<="(?:GET|POST|PUT|PATCH|DELETE) [^"]*\/)([a-z][\w-]*)/g,
  /\b([a-z]+): "(?:string|integer)"/g,
  /'([a-z]+)'/g,
];

/** Keeps the plural "s", because the race search links requests by the nouns in their paths. */
function nonsenseOf(word: string): string {
  const stem = word.replace(/s$/, "");
  const bytes = [...createHash("sha256").update(stem).digest().subarray(0, 5)];
  return `q${bytes.map((byte) => "bdfgjkmnpvwxz"[byte % 13]).join("")}o${word.slice(stem.length)}`;
}

export interface Words {
  /** Additional names to replace that the patterns do not find, such as Redis keys. */
  readonly also?: readonly string[];
  /** Names to keep because Node.js, a library or the login also uses them. `id` is always kept. */
  readonly except?: readonly string[];
  /** Misleading replacements for some names, used instead of meaningless ones. */
  readonly misleading?: Readonly<Record<string, string>>;
}

/**
 * @returns the copy's folder, which is next to the fixture so that it resolves the same packages, and the
 * replaced names
 */
export function withNonsenseNames(folder: string, { also = [], except = [], misleading = {} }: Words = {}) {
  const files = readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), "utf8")] as const);
  const declared = files.flatMap(([, text]) =>
    DECLARATIONS.flatMap((pattern) => [...text.matchAll(pattern)].map(([, name]) => name as string)),
  );
  const names = [...new Set([...declared, ...also])].filter((name) => !["id", ...except].includes(name));
  const cwd = mkdtempSync(`${folder}-renamed-`);
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  function rename(text: string): string {
    return (
      text
        // In the column definition `text text`, the second word is a SQL type and must not be renamed.
        .replaceAll(/(?<=[(,] ?\w+ )text\b/g, "TEXT")
        .replaceAll(
          new RegExp(`(?<![\\w-])(?:${names.join("|")})(?![\\w-])(?!\\.(?:mjs|sim))`, "g"),
          (word) => misleading[word] ?? nonsenseOf(word),
        )
        .replaceAll(/[A-Z][a-z]+(?=Id\b)/g, (noun) =>
          names.includes(`${noun.toLowerCase()}s`) ? `Q${nonsenseOf(noun.toLowerCase()).slice(1)}` : noun,
        )
    );
  }
  for (const [file, text] of files) writeFileSync(join(cwd, file), rename(text));
  return { cwd, names, rename };
}
