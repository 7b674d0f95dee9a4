import { afterAll, beforeAll, expect, test } from "vitest";
import { connectRaw, type RawClient } from "../../support/raw-client.ts";
import { type ServedCluster, serveCluster } from "../../support/served-cluster.ts";

/** Commands that Redis has only since version 8, as its documentation describes them. */
let cluster: ServedCluster;
let client: RawClient;
beforeAll(async () => {
  cluster = await serveCluster(3);
  client = await connectRaw(cluster.ports[0] as number);
});
afterAll(async () => {
  client.socket.destroy();
  await cluster.stop();
});

/** Seconds that are left, in full tens: some may have passed. */
function inTens(answer: string): string {
  const seconds = Number(answer.slice(1));
  return `:${seconds < 0 ? seconds : Math.ceil(seconds / 10) * 10}`;
}

/** Each is asked after those before it; lines of a reply stand between spaces. */
async function expectReplies(
  conversation: readonly (readonly [question: string, reply: string])[],
): Promise<void> {
  await client.ask("FLUSHALL");
  for (const [question, reply] of conversation) {
    const said = (await client.ask(...question.split(" "))).trim();
    const answer = question.startsWith("TTL ") ? inTens(said) : said;
    expect(`${question} => ${answer.replaceAll("\r\n", " ")}`).toBe(`${question} => ${reply}`);
  }
}

test("INCREX respects its bounds, and with ENX sets the TTL only once", () =>
  expectReplies([
    ["INCREX a", "*2 :1 :1"],
    ["INCREX a BYINT 5 UBOUND 100 EX 100 ENX", "*2 :6 :5"],
    ["INCREX a BYINT -10 EX 5000 ENX", "*2 :-4 :-10"],
    ["TTL a", ":100"],
    ["INCREX a BYINT 200 UBOUND 100 EX 5000", "*2 :-4 :0"],
    ["TTL a", ":100"],
    ["INCREX a BYINT 200 UBOUND 100 SATURATE EX 5000", "*2 :100 :104"],
    ["TTL a", ":5000"],
    ["INCREX a LBOUND 50 BYINT -90 SATURATE PERSIST", "*2 :50 :-50"],
    ["TTL a", ":-1"],
    ["INCREX none UBOUND 0", "*2 :0 :0"],
    ["EXISTS none", ":0"],
    ["SET max 9223372036854775807", "+OK"],
    ["INCREX max", "*2 :9223372036854775807 :0"],
    ["INCREX max SATURATE", "*2 :9223372036854775807 :0"],
    ["INCREX a BYFLOAT 0.25", "*2 $5 50.25 $4 0.25"],
    ["INCREX a BYFLOAT 1 UBOUND 50.5", "*2 $5 50.25 $1 0"],
    ["INCREX a BYFLOAT 1 UBOUND 50.5 SATURATE", "*2 $4 50.5 $4 0.25"],
    ["INCREX a", "-ERR value is not an integer or out of range"],
    ["INCREX b BYINT 1.5", "-ERR value is not an integer or out of range"],
    ["INCREX b LBOUND 2 UBOUND 1", "-ERR LBOUND must not be greater than UBOUND"],
    ["INCREX b ENX", "-ERR syntax error"],
    ["INCREX b ENX PERSIST", "-ERR syntax error"],
    ["INCREX b BYINT 1 BYFLOAT 1", "-ERR syntax error"],
    ["INCREX b EX 0", "-ERR invalid expire time in 'increx' command"],
  ]));

test("INCREX BYFLOAT replies with RESP3 doubles", async () => {
  const newer = await connectRaw(cluster.ports[1] as number);
  await newer.ask("HELLO", "3");
  expect(await newer.ask("INCREX", "fraction", "BYFLOAT", "1.5")).toBe("*2\r\n,1.5\r\n,1.5\r\n");
  newer.socket.destroy();
});

test("MSETEX sets several values with one time to live", () =>
  expectReplies([
    ["MSETEX 2 a 1 b 2 EX 100", ":1"],
    ["MGET a b", "*2 $1 1 $1 2"],
    ["TTL b", ":100"],
    ["MSETEX 2 a 3 b 4 KEEPTTL", ":1"],
    ["TTL a", ":100"],
    ["MSETEX 1 a 5 NX", ":0"],
    ["MSETEX 1 a 5 XX", ":1"],
    ["TTL a", ":-1"],
    ["GET a", "$1 5"],
    [
      "MSETEX 2 a 5 c 5 NX",
      "-CROSSSLOT Keys in request don't hash to the same slot: MSETEX can set one key with NX or XX here, so set each with SET",
    ],
    ["MSETEX 0 a 1", "-ERR invalid numkeys value"],
    ["MSETEX 2 a 1", "-ERR wrong number of arguments for 'msetex' command"],
    ["MSETEX 1 a 1 GET", "-ERR syntax error"],
    ["MSETEX 1 a 1 EX", "-ERR syntax error"],
    ["COMMAND GETKEYS MSETEX 2 a 1 b 2 NX", "*2 $1 a $1 b"],
  ]));

test("SCAN filters by type, and OBJECT ENCODING follows set-max-intset-entries", () =>
  expectReplies([
    ["SADD typed:set 1 2", ":2"],
    ["HSET typed:hash a 1", ":1"],
    ["SCAN 0 MATCH typed:* TYPE set", "*2 $1 0 *1 $9 typed:set"],
    ["SCAN 0 MATCH typed:* TYPE string", "*2 $1 0 *0"],
    ["OBJECT ENCODING typed:set", "$6 intset"],
    ["CONFIG SET set-max-intset-entries 1", "+OK"],
    ["OBJECT ENCODING typed:set", "$9 hashtable"],
  ]));

test("INCRBYFLOAT rounding and EXPIRE overflow match Redis", () =>
  expectReplies([
    ["INCRBYFLOAT tie 0.024390243902439025", "$19 0.02439024390243902"],
    ["INCRBYFLOAT tie -0.024390243902439025", "$1 0"],
    ["EXPIRE tie -9223372036854776", "-ERR invalid expire time in 'expire' command"],
  ]));

test("an unsupported command, such as LPUSH, is rejected with an explanation", () =>
  expectReplies([
    [
      "LPUSH a b",
      "-ERR unknown command 'LPUSH', with args beginning with: 'a' 'b' (this server stores strings, hashes and sets, but no lists)",
    ],
    [
      "ZADD a",
      "-ERR unknown command 'ZADD', with args beginning with: 'a' (this server stores strings, hashes and sets, but no sorted sets)",
    ],
    [
      "httl a",
      "-ERR unknown command 'httl', with args beginning with: 'a' (fields have no TTL here; use EXPIRE on the hash)",
    ],
    [
      "EVAL return\tredis.call('zadd') 0",
      "-ERR Unknown Redis command called from script (this server stores strings, hashes and sets, but no sorted sets)",
    ],
    ["FOO a", "-ERR unknown command 'FOO', with args beginning with: 'a'"],
  ]));
