import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import type { Description } from "../../../sim/services/stores/store.ts";
import { seededAccounts } from "../../../sim/services/init/observe/seeded-accounts.ts";
import { noteHash, withHashes } from "../../../sim/services/nodejs/work/hash-watch.ts";
import { createDerivations } from "../../../sim/services/nodejs/work/key-derivation.ts";

const derive = (name: string, ...args: unknown[]) => createDerivations()[name]?.(...args) as Buffer;
function digest(...texts: string[]): string {
  const hash = createHash("sha256").update(texts.join("")).digest("hex");
  noteHash(texts, hash, false);
  return hash;
}
const SALT = "9f86d081884c7d65";
const email = "ann@a.example";

const accountsOf = (rows: () => Description["row"][], isPublic: (text: string) => boolean = () => true) =>
  withHashes(async (hashed) => {
    const described = rows().map((row) => ({ table: "users", keyFields: [], row }));
    return seededAccounts({ ofSetup: [], ofStart: hashed, rows: described }, [], isPublic);
  });

test.each<[string, () => Description["row"]]>([
  ["scrypt", () => ({ email, a: `${SALT}:${derive("scryptSync", "pw", SALT, 32).toString("hex")}` })],
  [
    "PBKDF2",
    () => ({ local: { email, a: derive("pbkdf2Sync", "pw", SALT, 1, 32, "sha1").toString("base64") } }),
  ],
  ["crypto.hash", () => ({ email, a: String(derive("hash", "md5", "pw")).toUpperCase() })],
  ["a salt before it", () => ({ email, salt: SALT, a: digest(`${SALT}pw`) })],
  ["a salt that is given apart", () => ({ email, a: `${SALT}$${digest(SALT, "pw")}` })],
  ["a hash of a hash", () => ({ email, a: digest(digest("pw")) })],
  ["a checksum of the address beside it", () => ({ email, avatar: digest(email), a: digest("pw") })],
])("a seeded account's password is found with %s", async (_, row) => {
  expect(await accountsOf(() => [row()])).toMatchObject([{ email, password: "pw", isPrivate: false }]);
});

test("several seeded accounts are found in one file, even with usernames and no emails", async () => {
  const users = () => ["ann", "bob"].map((username) => ({ username, a: digest(username) }));
  expect(await accountsOf(() => [{ content: { users: users() } }])).toMatchObject([
    { name: "ann", password: "ann" },
    { name: "bob", password: "bob" },
  ]);
});

test("seeded accounts are ordered with one of each role first, rarest role first", async () => {
  const roleAt = (at: number): string => (at === 150 ? "c" : at % 4 === 3 ? "b" : "a");
  const accounts = await accountsOf(() =>
    Array.from({ length: 200 }, (_, at) => ({
      email: `u${at}@a.example`,
      role: roleAt(at),
      a: digest("pw"),
    })),
  );
  expect(accounts.slice(0, 3).map((each) => each.email?.split("@")[0])).toEqual(["u150", "u3", "u0"]);
});

test("a seeded password that is not in git is marked private, and a random one is ignored", async () => {
  const rowOf = (password: string) => ({
    email,
    a: derive("scryptSync", password, SALT, 32).toString("hex"),
  });
  const accounts = await accountsOf(
    () => [rowOf("from-env"), rowOf("x7Kq92mZp4")],
    (text) => text === email,
  );
  expect(accounts).toMatchObject([{ password: "from-env", isPrivate: true }]);
});
