/**
 * Finds seeded accounts by looking for stored rows that contain a hash which a program was observed to
 * compute.
 */
import { countEach, groupBy } from "../../../engine/kernel/collections.ts";
import { isRandom } from "../../../engine/text/secret-names.ts";
import type { Description } from "../../stores/store.ts";
import { type Hashed, MARK_LENGTH } from "../../nodejs/work/hash-watch.ts";
import { sortedBy } from "../../workloads/ranking.ts";
import { IDENTITY, type KnownAccount } from "./account-routes.ts";

const EMAIL = /^[\w.+-]+@[\w-]+(?:\.[\w-]+)*$/;
const HASH_LENGTH_MAX = 2048;
const ACCOUNTS_MAX = 20;

/** The hashes and stored rows observed during a boot, before its first request. */
export interface Seeds {
  /** The hashes computed by database setup scripts. */
  readonly ofSetup: readonly Hashed[];
  /** The hashes computed by programs and their startup steps. */
  readonly ofStart: readonly Hashed[];
  readonly rows: readonly Description[];
}

type Field = readonly [name: string, value: unknown];

/** Lists all leaf fields, including those of nested objects such as `{ local: { email, password } }`. */
const fieldsIn = (value: unknown, name = ""): Field[] =>
  typeof value === "object" && value !== null
    ? Object.entries(value).flatMap(([key, inner]) => fieldsIn(inner, Array.isArray(value) ? name : key))
    : [[name, value]];
const textsIn = (row: object): string[] =>
  fieldsIn(row).flatMap(([, value]) => (typeof value === "string" && value !== "" ? value : []));
const emailIn = (row: object): string | undefined => textsIn(row).find((text) => EMAIL.test(text));

/** Returns the objects in any nested arrays, since a single file or key may hold a whole list of users. */
function itemsIn(value: unknown): object[] {
  if (typeof value !== "object" || value === null) return [];
  const inner = Object.values(value).flatMap(itemsIn);
  return Array.isArray(value) ? [...value.filter((each) => Object(each) === each), ...inner] : inner;
}

/**
 * Finds the accounts in stored rows. The most unusual come first, since an administrator tends to differ from
 * other users.
 */
function accountsInRows(hashed: readonly Hashed[], rows: readonly Description[]): KnownAccount[] {
  const byMark = new Map(hashed.flatMap((each) => each.marks.map((mark) => [mark, each] as const)));
  function hashIn(text: string): Hashed | undefined {
    for (let at = 0; at + MARK_LENGTH <= text.length && text.length <= HASH_LENGTH_MAX; at++) {
      const part = text.slice(at, at + MARK_LENGTH);
      const found = byMark.get(part) ?? byMark.get(part.toLowerCase());
      if (found !== undefined) return found;
    }
    return undefined;
  }
  /**
   * Recovers the password from a hash's input, by removing any salt stored in the row and following a hash of
   * a hash.
   */
  function passwordOf({ texts }: Hashed, stored: readonly string[]): string | undefined {
    const parts = stored.flatMap((each) => [each, ...each.split(/[:$]/)]);
    const salts = parts.filter(isRandom);
    // Prefer hashed text that is not in the row, as a Gravatar hashes the email. Else accept a user name, as
    // in admin/admin.
    const text =
      texts.find((each) => !parts.includes(each)) ??
      texts.find((each) => !EMAIL.test(each) && !isRandom(each));
    if (text === undefined) return undefined;
    const inner = hashIn(text);
    if (inner !== undefined && !inner.texts.includes(text)) return passwordOf(inner, stored);
    const salt = salts.find((each) => each !== text && (text.startsWith(each) || text.endsWith(each)));
    return salt === undefined ? text : text.replace(salt, "");
  }
  function passwordIn(row: object): string | undefined {
    const stored = textsIn(row);
    const hashes = stored.flatMap((text) => hashIn(text) ?? []);
    return sortedBy(hashes, ({ isSlow }) => [!isSlow]).flatMap((each) => passwordOf(each, stored) ?? [])[0];
  }
  const users = groupBy<Description, unknown>(
    rows.filter(({ row, keyFields }) => keyFields.length === 1 && emailIn(row) !== undefined),
    ({ row, keyFields: [key = ""] }) => row[key],
  );
  /** Finds the user row that this row refers to, since credentials may be stored in a separate table. */
  function ownerOf({ row, table, keyFields }: Description): object | undefined {
    const names = [...Object.keys(row).filter((name) => !keyFields.includes(name)), ...keyFields];
    return names.flatMap((name) => users.get(row[name]) ?? []).find((each) => each.table !== table)?.row;
  }
  const found = rows.flatMap((described) => {
    const items = itemsIn(described.row).filter((each) => passwordIn(each) !== undefined);
    return (items.length > 1 ? items : [described.row]).flatMap((own) => {
      const password = passwordIn(own);
      if (password === undefined) return [];
      const isNamed =
        emailIn(own) !== undefined || fieldsIn(own).some((each) => isUserName(each) && !users.has(each[1]));
      const row = (isNamed ? own : ownerOf(described)) ?? own;
      const name =
        (fieldsIn(row).find(isUserName)?.[1] as string | undefined) ??
        textsIn(row).find((text) => /^\p{L}[\p{L}\d._-]*$/u.test(text) && !isRandom(text) && !hashIn(text));
      const account = { email: emailIn(row), name, password };
      const traits = [...fieldsIn(row), [" password", password] as const].map((each) => JSON.stringify(each));
      return (account.email ?? name) === undefined ? [] : { account, traits };
    });
  });
  // Group the accounts by shared values, such as a role. Return one from each group first, starting with the
  // smallest group.
  const holders = countEach(found.flatMap(({ traits }) => traits));
  const kinds = groupBy(found, ({ traits }) =>
    traits.filter((trait) => 10 * ((holders.get(trait) ?? 0) - 1) >= found.length).join(),
  );
  return [...kinds.values()]
    .toSorted((a, b) => a.length - b.length)
    .flatMap((kind) => kind.map(({ account }, at) => ({ account, at })))
    .toSorted((a, b) => a.at - b.at)
    .map(({ account }) => account);
}

const isUserName = ([name, value]: Field): boolean =>
  IDENTITY.test(name) && typeof value === "string" && value !== "" && !EMAIL.test(value) && !isRandom(value);

/**
 * @param texts the program's string literals. Their email addresses are tried if no stored row holds an
 * account
 * @param isPublic whether a string is committed to git. Other credentials must be kept out of the machine
 * file
 */
export function seededAccounts(
  { ofSetup, ofStart, rows }: Seeds,
  texts: readonly string[],
  isPublic: (text: string) => boolean,
): KnownAccount[] {
  // Ignore passwords that are generated randomly at startup, because they differ in each run.
  const lasting = ofStart.filter(
    (each) => !each.isSlow || each.texts.some((text) => !isRandom(text) || isPublic(text)),
  );
  const stored = accountsInRows([...ofSetup, ...lasting], rows);
  const passwords = new Set(
    lasting.flatMap((each) => (each.isSlow ? each.texts.filter((text) => texts.includes(text)) : [])),
  );
  const inMemory: KnownAccount[] = [...new Set(texts.filter((text) => EMAIL.test(text)))].flatMap((email) =>
    [...passwords].map((password) => ({ email, password })),
  );
  return (stored.length > 0 ? stored : inMemory).slice(0, ACCOUNTS_MAX).map((account) => ({
    ...account,
    isPrivate: ![account.password, account.email ?? account.name ?? ""].every(isPublic),
  }));
}
