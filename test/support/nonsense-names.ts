/** Copies a fixture, and gives its tables, columns, routes, fields and statuses names that mean nothing or that mislead. */
import { createHash } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";

/** Where a fixture declares its names. */
const DECLARATIONS = [
  /create table (?:if not exists )?(\w+)/g,
  /[(,] ?(\w+) (?=serial|uuid|int|text|bool|jsonb|timestamptz)/g,
  /(?<="(?:GET|POST|PUT|PATCH|DELETE) [^"]*\/)([a-z][\w-]*)/g,
  /\b([a-z]+): "(?:string|integer)"/g,
  /'([a-z]+)'/g,
];

/** A plural stays one, since requests are linked by the nouns of their paths. */
function nonsenseOf(word: string): string {
  const stem = word.replace(/s$/, "");
  const bytes = [...createHash("sha256").update(stem).digest().subarray(0, 5)];
  return `q${bytes.map((byte) => "bdfgjkmnpvwxz"[byte % 13]).join("")}o${word.slice(stem.length)}`;
}

export interface Words {
  /** Names that no pattern finds, such as keys of Redis. */
  readonly also?: readonly string[];
  /** Names that Node.js, a library or the login needs too. `id` always stays. */
  readonly except?: readonly string[];
  /** The new names of some words, in place of nonsense. */
  readonly misleading?: Readonly<Record<string, string>>;
}

/** @returns the copy, which lies beside the fixture so that it finds the same packages, and the names that it has lost */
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
        // In `text text`, the second is a type.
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
