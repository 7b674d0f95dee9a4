import { serialize } from "bson";
import { describe, expect, test } from "vitest";
import { END_OF_STATEMENT } from "../../../sim/services/databases/mysql/load-copy.ts";
import { createPseudonymizer } from "../../../sim/services/databases/privacy/pseudonyms.ts";
import { TextSet } from "../../../sim/services/databases/privacy/text-set.ts";
import { vocabularyOf } from "../../../sim/services/databases/privacy/words.ts";
import { opMsg } from "../../../sim/services/databases/mongodb/wire.ts";
import { latin1Command } from "../../../sim/engine/wire/resp.ts";

const PRIVATE = [
  "Zoë O'Harrowgate",
  "zoe.h@post.example",
  "Mark Long",
  "HIV",
  "山田",
  "1984-03-07",
  "030 555 0142",
  "4929123456781234",
];
const VISIBLE = ["pending", "lost update", "1250", "19.99", "2026-01-05T10:00:00Z", "seed 1"];
const VALUES = [...PRIVATE, ...VISIBLE, JSON.stringify({ note: "first\nBrambleworth" })];
const escaped = VALUES.map((value) => value.replaceAll("\\", "\\\\"));
const PUBLIC = [vocabularyOf("pending; lost update; seed; Long; Mark; note")];

const BODIES = {
  postgres: Buffer.from(`COPY members (a) FROM stdin;\n${escaped.join("\t")}\t\\N\tmembers\n\\.\n`),
  mysql: Buffer.from(
    `INSERT INTO \`members\` (\`a\`) VALUES (${escaped.map((value) => `'${value.replaceAll("'", "''")}'`).join()},NULL)${END_OF_STATEMENT}`,
  ),
  mongodb: opMsg(
    serialize({ insert: "members" }),
    VALUES.map((value) => serialize({ a: [{ b: value }] })),
  ),
  redis: Buffer.from(
    latin1Command(["RPUSH", "m:1", ...VALUES.map((value) => Buffer.from(value).toString("latin1"))]),
    "latin1",
  ),
};
const masked = (text: string): string => text.replaceAll(/\[private-[\da-f]{6}\]/g, "#");

describe.each(["postgres", "mysql", "mongodb", "redis"] as const)(
  "pseudonyms for data copied from %s",
  (kind) => {
    const hide = createPseudonymizer([{ kind, body: BODIES[kind] }], PUBLIC);

    test("each private value gets a distinct pseudonym, which a second pass leaves unchanged", () => {
      const names = [...PRIVATE, "Brambleworth"].map(hide);
      expect(names.map(masked)).toEqual(names.map(() => "#"));
      expect(new Set(names).size).toBe(names.length);
      expect(names.map(hide)).toEqual(names);
    });

    test("public words, amounts and times stay readable", () => {
      const texts = [...VISIBLE, "members", "Mark", "ARCHIVE"];
      expect(texts.map(hide)).toEqual(texts);
    });
  },
);

const hide = createPseudonymizer([{ kind: "postgres", body: BODIES.postgres }], PUBLIC);

test.each([
  ["Dear HARROWGATE,", "Dear #,"],
  ["is Bramblew…", "is #…"],
  ["Mark\n   Long", "#\n"],
  ["\x1b[1mHIV\x1b[0m", "\x1b[1m#\x1b[0m"],
  [String.raw`["\"Mark Long\"\nHIV","Mark","Long"]`, String.raw`["\"#\"\n#","Mark","Long"]`],
  [`cursor=${btoa("id:Brambleworth")}`, "cursor=#"],
  [`\\x${Buffer.from("Brambleworth").toString("hex")}`, "#"],
])("a re-cased, truncated or encoded private value is replaced in %j", (text, expected) => {
  expect(masked(hide(text))).toBe(expected);
});

test.each(["Zo%C3%AB+O%27Harrowgate", "Zoë O&#39;Harrowgate", String.raw`Zo\u00eb O''Harrowgate`])(
  "escaping does not change the pseudonym of %s",
  (text) => {
    expect(hide(text)).toBe(hide("Zoë O'Harrowgate"));
  },
);

test("the same value gets a different pseudonym in a database with different rows", () => {
  const guess = createPseudonymizer(
    [{ kind: "redis", body: Buffer.from(latin1Command(["SET", "a", "HIV"])) }],
    [],
  );
  expect(guess("HIV")).not.toBe(hide("HIV"));
});

test("TextSet keeps exactly its members while it grows", () => {
  const set = new TextSet();
  const all = Array.from({ length: 10_000 }, (_, at) => `word${at}`);
  for (const word of all.slice(5000)) set.add(word);
  expect(all.filter((word) => set.has(word))).toEqual(all.slice(5000));
});
