import fc from "fast-check";
import { serialize } from "pg-protocol";
import { describe, expect, test } from "vitest";
import { message, STARTUP } from "../../../sim/services/databases/postgres/wire.ts";
import type { Side } from "../../../sim/services/wire/decoder.ts";
import { sqlRequest } from "../../../sim/services/databases/sql/describe-sql.ts";
import { Secrets } from "../../../sim/engine/text/secrets.ts";
import { decodeCalls, type Write } from "./decode-calls.ts";

/** Each call as one line. */
const decode = (...input: Parameters<typeof decodeCalls>): string[] =>
  decodeCalls(...input).map(
    ({ request, answer, fate }) => `${request.summary} → ${fate === "answered" ? answer?.summary : fate}`,
  );

const ready = message("Z", Buffer.from("I"));
const execute = (id: string): Buffer[] => [serialize.bind({ values: [id] }), serialize.execute()];
const GETS: Write[] = [
  ["client", "*2\r\n$3\r\nget\r\n$1\r\na\r\n*2\r\n$3\r\nget\r\n$1\r\nb\r\n"],
  ["server", "$-1\r\n$4\r\nx\r\ny\r\n"],
];

describe.each<[string, Write[], string[]]>([
  ["pipelined RESP", GETS, ["GET a → nil", "GET b → x y"]],
  [
    "a verbatim string of RESP3",
    [
      ["client", "*1\r\n$4\r\ninfo\r\n"],
      ["server", "=12\r\ntxt:# Server\r\n"],
    ],
    ["INFO → # Server"],
  ],
  [
    "pipelined HTTP",
    [
      ["client", "GET /a HTTP/1.1\r\nHost: b\r\n\r\nPUT /b HTTP/1.1\r\nHost: b\r\n"],
      ["client", "Transfer-Encoding: chunked\r\n\r\n2\r\né\r\n0\r\n\r\n"],
      [
        "server",
        "HTTP/1.1 304 x\r\nContent-Length: 9\r\n\r\nHTTP/1.1 100 x\r\n\r\nHTTP/1.1 409 x\r\nContent-Length: 2\r\n\r\nno",
      ],
    ],
    ["GET b/a → 304", "PUT b/b é → 409 no"],
  ],
  [
    "a batch of PostgreSQL that fails in the middle",
    [
      ["client", STARTUP],
      ["server", ready],
      [
        "client",
        Buffer.concat([
          serialize.parse({ text: "call f($1)" }),
          ...["1", "2", "x"].flatMap(execute),
          serialize.sync(),
        ]),
      ],
      ["server", Buffer.concat([message("C", "CALL"), message("E", "C40001", "Mconflict", ""), ready])],
    ],
    [
      "log in → OK",
      "call f(1) → CALL",
      "call f(2) → 40001 conflict",
      "call f('x') → skipped after an earlier error",
    ],
  ],
])("the protocol decoder for %s", (_name, writes, expected) => {
  test.each([1, 2, 7, Infinity])(
    "decodes the same calls when the stream arrives in chunks of %d bytes",
    (size) => expect(decode(writes, size)).toEqual(expected),
  );

  test("already decoded calls are unchanged by random bytes that follow", () => {
    const noise = fc.array(
      fc.tuple(fc.constantFrom<Side>("client", "server"), fc.uint8Array({ maxLength: 30 })),
    );
    fc.assert(
      fc.property(noise, (more) => {
        expect(decode([...writes, ...more]).slice(0, expected.length)).toEqual(expected);
      }),
      { seed: 1, numRuns: 40 },
    );
  });
});

test("if a client reads only the first of two responses in one write, the second counts as lost", () => {
  expect(decode(GETS, Infinity, 8)).toEqual(["GET a → nil", "GET b → lost"]);
});

test.each([
  "\0\r\n",
  "HTTP/1.1 200 x\r\nContent-Length: -39\r\n\r\nab",
  "HTTP/1.1 200 x\r\nTransfer-Encoding: chunked\r\n\r\n-6\r\nab",
])("a malformed HTTP response is shown as raw bytes: %j", (answer) => {
  const shown = answer.replace("\0", "\\x00").replaceAll(/\s+/g, " ").trim();
  expect(
    decode([
      ["client", "GET / HTTP/1.1\r\n\r\n"],
      ["server", answer],
    ]),
  ).toEqual([`GET / → ${shown}`]);
});

test.each([
  [
    'select * from a.b join "C" on x in (1, 2.5, -3) -- why\n for update',
    'select * from a.b join "C" on x in (?) for update',
    ["b", "c"],
    [],
  ],
  [
    "insert into t values ('from x', $1), ($$y$$, 2) on conflict do update set n = 1",
    "insert into t values (?) on conflict do update set n = ?",
    [],
    ["t"],
  ],
  ["delete from t where id = E'\\''", "delete from t where id = ?", [], ["t"]],
])(
  "the SQL statement %j is normalized, and the tables that it reads and writes are listed",
  (sql, kind, reads, writes) => {
    expect(sqlRequest("postgres", sql, [], new Secrets())).toMatchObject({ kind, access: { reads, writes } });
  },
);

test.each([
  "insert into refresh_tokens (user_id, value) values ('user12345', $1)",
  "insert into settings (name, value, user_id) values ('api_token', $1, 'user12345')",
  "update shops set stripe_key = $1 where id = 'user12345'",
])("the parameter of %j is a secret", (sql) => {
  const secrets = new Secrets();
  sqlRequest("postgres", sql, ["Zq7dummy81"], secrets);
  expect([...secrets.values]).toEqual(["Zq7dummy81"]);
});

test.each([
  "update u set password_hash = crypt($1), name = 'ann'",
  "insert into u (name, at, \"apiKey\") values ('ann', f(1, 2), $1), ('bo', now(), $1)",
  "alter role ann password 'plain'",
  "update u set password_prod = $1 where name = 'ann'",
])("the secret is hidden in %j", (sql) => {
  const { summary } = sqlRequest("postgres", sql, ["plain"], new Secrets());
  expect([summary.includes("plain"), summary.includes("ann")]).toEqual([false, true]);
});
