/** Copies a fixture, and gives its tables, columns, routes, fields and statuses names that mean nothing. */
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

interface Words {
  /** Names that no pattern finds, such as keys of Redis. */
  readonly also?: readonly string[];
  /** Names that Node.js, a library or the login needs too. `id` always stays. */
  readonly except?: readonly string[];
  /** Makes a plain copy, as a control. */
  readonly keepsNames?: boolean;
}

/** @returns the copy, which lies beside the fixture so that it finds the same packages, and the names that it has lost */
export function withNonsenseNames(
  folder: string,
  { also = [], except = [], keepsNames = false }: Words = {},
) {
  const files = readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), "utf8")] as const);
  const declared = files.flatMap(([, text]) =>
    DECLARATIONS.flatMap((pattern) => [...text.matchAll(pattern)].map(([, name]) => name as string)),
  );
  const names = [...new Set([...declared, ...also])].filter((name) => !["id", ...except].includes(name));
  const cwd = mkdtempSync(`${folder}-renamed-`);
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  function rename(text: string): string {
    if (keepsNames) return text;
    return (
      text
        // In `text text`, the second is a type.
        .replaceAll(/(?<=[(,] ?\w+ )text\b/g, "TEXT")
        .replaceAll(
          new RegExp(`(?<![\\w-])(?:${names.join("|")})(?![\\w-])(?!\\.(?:mjs|sim))`, "g"),
          nonsenseOf,
        )
        .replaceAll(/[A-Z][a-z]+(?=Id\b)/g, (noun) =>
          names.includes(`${noun.toLowerCase()}s`) ? `Q${nonsenseOf(noun.toLowerCase()).slice(1)}` : noun,
        )
    );
  }
  for (const [file, text] of files) writeFileSync(join(cwd, file), rename(text));
  return { cwd, names, rename };
}
