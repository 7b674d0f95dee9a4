import { expect, test } from "vitest";
import { createConsent } from "../../../sim/services/plugin/record/consent.ts";
import { withMoreCalls, withMoreRequests } from "../../../sim/services/record/additions.ts";
import { requestOf } from "../../../sim/services/record/served.ts";
import { withoutTls } from "../../../sim/services/record/stores/without-tls.ts";

test("re-recording keeps an edited request file's text, and appends only requests never seen before", () => {
  const own = `# Ours
requests:
  - name: create
    request: POST /notes
    json: { zip: 01234, title: "{{text}}" }
`;
  const last = "requests:\n  - request: POST /notes\n  - request: POST /exports\n";
  const next = `requests:
  - { name: a, request: POST /notes }
  - { name: b, request: POST /exports }
  - { name: c, request: POST /tags }
  - { name: d, request: "PUT /notes/{{a.body.id}}", json: { tag: "{{c.body.id}}" } }
`;
  const { text, added } = withMoreRequests({ own, last, next });
  expect(text).toBe(`${own}
  - name: post-tags
    request: POST /tags

  - name: put-notes-id
    request: PUT /notes/{{create.body.id}}
    json:
      tag: "{{post-tags.body.id}}"
`);
  expect([...added]).toEqual([
    ["c", "post-tags"],
    ["d", "put-notes-id"],
  ]);
  expect(withMoreRequests({ own: text, last: next, next }).text).toBe(text);
});

test("re-recording appends new calls and hosts to an edited providers file", () => {
  const own = "https://a.example:\n  - request: POST /pay # Ours\n    status: 402\n";
  const next =
    "https://a.example:\n  - request: POST /pay\n  - request: POST /refund\n    values: v1\nhttps://b.example:\n  - request: GET /\n";
  const { text, added } = withMoreCalls({ own, last: undefined, next });
  expect(text).toBe(
    `${own}\n  - request: POST /refund\n    values: v1\nhttps://b.example:\n  - request: GET /\n`,
  );
  expect(added.get("v1")).toBe("v1");
});

test("a recorded multipart upload keeps its form fields but drops the file content", () => {
  const part = (head: string, value: string) =>
    `--b\r\nContent-Disposition: form-data; ${head}\r\n\r\n${value}\r\n`;
  const form = (content: string) =>
    `${part('name="f"; filename="a.txt"', content)}${part('name="title"', "Scan")}--b--`;
  const { body } = requestOf({
    atMs: 0,
    method: "POST",
    url: "http://localhost/",
    status: 200,
    answerHeaders: [],
    answer: "",
    headers: [["content-type", "multipart/form-data; boundary=b"]],
    body: btoa(form("private\r\n\r\ntext")),
  });
  expect(body).toBe(form(""));
});

const PEER = {
  protocol: "postgres",
  host: "db.example",
  port: 5432,
  isTls: false,
  database: "shop",
} as const;
const sizeOf = (megabytes: Record<string, number>) => ({
  bytes: Object.values(megabytes).reduce((sum, each) => sum + each * 1e6, 0),
  tables: Object.entries(megabytes).map(([name, each]) => ({ name, bytes: each * 1e6 })),
});
const LARGE = sizeOf({ users: 20, events: 9000, mails: 300 });

test.each([
  [{ yes: false }, true, sizeOf({ users: 20 }), []],
  [{ yes: false }, false, sizeOf({ users: 20 }), { refusal: "you have said no" }],
  [{ yes: false }, true, LARGE, ["events", "mails"]],
  [{ yes: true, without: ["events", "mail*"] }, false, LARGE, ["events", "mail*"]],
  [
    { yes: true },
    true,
    LARGE,
    {
      refusal: "the limit is 256 MB: use a smaller database, or record with --without events --without mails",
    },
  ],
])(
  "a database is copied only with consent and below the size limit: flags %j, confirmed %s",
  async (flags, answer, size, expected) => {
    const shown: string[] = [];
    const say = (lines: readonly string[]) => void shown.push(...lines);
    const user = createConsent(flags, { say, confirm: async (lines) => (say(lines), answer) });
    expect(await user.allow(PEER, size)).toEqual(expected);
    expect(shown[0]).toMatch(/PostgreSQL at db\.example:5432, database shop: \d+ MB in \d tables?/);
  },
);

test.each([
  ["mail*", "in 2 tables, without the rows of mails"],
  ["mials", "in 2 tables, of which --without names none"],
])("the size summary says which tables --without %s excluded", async (name, expected) => {
  const shown: string[] = [];
  const say = (lines: readonly string[]) => void shown.push(...lines);
  const user = createConsent({ yes: true, without: [name] }, { say, confirm: async () => false });
  await user.allow(PEER, sizeOf({ users: 20, mails: 30 }));
  expect(shown).toEqual([expect.stringContaining(expected)]);
});

test.each([
  [
    "postgres://a:b@db/x?sslmode=require&channel_binding=require&schema=s",
    "postgres://a:b@db/x?schema=s&sslmode=disable",
  ],
  ['mysql://a@db/x?ssl={"rejectUnauthorized":true}', "mysql://a@db/x"],
  ["mongodb://a,b/x?tls=true&tlsCAFile=ca.pem&replicaSet=r", "mongodb://a,b/x?replicaSet=r&tls=false"],
  ["rediss://:b@queue/2", "redis://:b@queue/2"],
  ["postgres://db/x?sslmode=prefer", "postgres://db/x?sslmode=prefer"],
  ["https://example.com/?ssl=true", "https://example.com/?ssl=true"],
])("disabling TLS turns the connection string %s into %s", (given, expected) => {
  expect(withoutTls(given)).toBe(expected);
});
