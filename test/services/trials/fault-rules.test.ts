/**
 * Each rule of the judge of partial failures, and what comes near it. No name of a table, a column or a
 * status means anything.
 */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { warningOf } from "../../../sim/services/search/run-pairs.ts";
import type { LiveCall } from "../../../sim/services/calls/live-call.ts";
import { AWAY_RULE } from "../../../sim/services/trials/faults/away.ts";
import { START_RULES } from "../../../sim/services/trials/faults/replicas.ts";
import { FAILURES, type RuleName, WARNINGS } from "../../../sim/services/trials/faults/rules.ts";
import { causeOf } from "../../../sim/services/trials/faults/cause.ts";
import { judge } from "../../../sim/services/trials/faults/verdict.ts";
import { defined } from "../../support/defined.ts";
import { answer, attemptOf, changed, httpCall, NOW, sent, type Story, TOMORROW } from "./fault-trials.ts";
import { added, removed } from "./race-data.ts";

const [a, b] = [added("a", { id: 1, x: "ann" }), added("b", { id: 1, y: "bob" })];
const a2 = added("a", { id: 2, x: "ann" });
const [pay, payTwice, mail] = [sent("/p", { n: 9 }), sent("/p", { n: 9 }, 2), sent("/m")];
const critical = ["POST /p"];
const inState = (s: string, more = {}) => added("a", { id: 1, s, ...more });
const number = (n: number) => changed("c", { n: 100 }, { n });
const word = (s: string) => changed("c", { s: "zig" }, { s });
const job = (row: object) => added("j", { id: 1, s: "zag", t: 1, e: null, ...row });
const older = (row: object) => changed("j", { s: "zig", t: 0, e: null }, { s: "zag", t: 1, ...row });
const working = [[job({ s: "zig", t: 0 })]];
const [owner, part] = [removed("o", { id: 7, x: "ann" }), removed("p", { id: 3, r: 7 })];
const session = removed("s", { id: 4, r: 7, t: TOMORROW });
const SECRET = "kq3Zr8vLw0pXn5Ty";
const token = removed("s", { id: SECRET, r: 7 });
const lostCall = { calls: [httpCall("/p", { fate: "lost" })] };
const charged = httpCall("/p", { answer: { id: "ch_71" } });
const refund = (body: Record<string, string>) => ({ calls: [charged, httpCall("/u", { body })] });

const OK = { status: 200 };
const REPEAT = { ...OK, fault: null, identity: "event" } as const;
const PROVIDER = { hitsProvider: true, fault: "lost-answer" } as const;
const reverted = { whole: [inState("zag"), b], left: [inState("zog")] } as const;
const halfDone = { whole: [a, b], left: [a], retry: [[a], 409] } as const;
const ENDED = { crash: "api ended" };
const onDisk = {
  ...httpCall("/f"),
  request: { protocol: "disk", kind: "writeFile", summary: "f" },
} as LiveCall;

/** What happens, the rule that it breaks, and the trial. */
const CASES: readonly (readonly [string, RuleName | null, Story])[] = [
  ["a process ends", "crash", { whole: [a], left: [a], more: { crash: "api ended" } }],
  [
    "it ends at an error of its disk",
    "stops-at-disk-error",
    { whole: [a], left: [], hit: onDisk, more: ENDED },
  ],
  [
    "it has answered 200 by then",
    "acknowledged-but-lost",
    { whole: [a], left: [], ...OK, hit: onDisk, more: ENDED },
  ],
  ["it ends at an error of a provider", "crash", { whole: [a], left: [], hit: charged, more: ENDED }],
  [
    "it ends after a kill at its disk",
    "crash",
    { whole: [a], left: [], hit: onDisk, fault: "kill-before", more: ENDED },
  ],
  ["it reports an error of its disk", null, { whole: [a], left: [], hit: onDisk, retry: [[a], 200] }],
  [
    "no answer comes",
    "hang",
    { whole: [a], left: [], more: { answers: [answer(0, null, { isTimedOut: true })] } },
  ],
  [
    "the connection breaks",
    null,
    { whole: [a], left: [], status: 0, isAcknowledged: false, retry: [[a], 200] },
  ],
  [
    "a retry with a key adds a row that no read shows",
    "leftover",
    { whole: [a, b], left: [a], retry: [[a, a2, b], 200], identity: "key" },
  ],
  [
    "events in the wrong order are not judged as a lost write",
    "older-event-unseen",
    { whole: [a], left: [], ...REPEAT, isReordered: true },
  ],
  [
    "a write to a table that must be exact has no answer, and the failure is noted",
    null,
    {
      whole: [inState("zig")],
      left: [inState("zag")],
      ...OK,
      fault: "lost-answer",
      critical: ["a"],
      more: { calls: [{ ...httpCall("/p", { fate: "lost" }), to: "db" }] },
    },
  ],
  [
    "a slow worker's request is refused",
    null,
    { whole: [a], left: [], fault: "slow-worker", shown: ["a"], retry: [[a], 200] },
  ],
  [
    "events in the wrong order add a row",
    "stored-twice",
    { whole: [a], left: [a, a2], ...REPEAT, isReordered: true, shown: ["a"] },
  ],
  [
    "a retry from nothing adds two rows",
    "stored-twice",
    { whole: [a], left: [], retry: [[a, a2], 200], shown: ["a"] },
  ],
  ["a refused retry does so", "retry-refused", { whole: [a], left: [], retry: [[a, a2], 409], shown: ["a"] }],
  [
    "a retry with its key repeats a part, and is refused",
    "rest-never-comes",
    { whole: [a, b], left: [a], retry: [[a, a2, b], 409], identity: "key", shown: ["a"] },
  ],
  [
    "a retry after an error in the body finishes it",
    null,
    { whole: [a, b], left: [a], ...OK, isAcknowledged: false, retry: [[a, b], 200] },
  ],
  [
    "a webhook that comes twice sends two mails",
    "sent-twice",
    { whole: [mail], left: [sent("/m", {}, 2)], ...OK, fault: "webhook-twice" },
  ],
  [
    "a key does not stop a row that reads leave out",
    "repeat-unseen",
    { whole: [a, b], left: [a, b], ...REPEAT, identity: "key", retry: [[a, a2, b], 200], shown: ["b"] },
  ],
  [
    "a 200 lacks a mail, and reads lag behind",
    "optional-part-lost",
    { whole: [a, mail], left: [a], ...OK, shown: ["a"], more: { reads: [answer(200, [])] } },
  ],
  ...(
    [
      ["slow", "paid-but-failed", { fault: "slow" }],
      ["refused", null, { fault: "error" }],
      ["answered", null, { more: { calls: [httpCall("/p")] } }],
    ] as const
  ).map(
    ([how, rule, other]) =>
      [
        `a call is ${how}, and a worker notes a failure`,
        rule,
        {
          whole: [pay, inState("zag")],
          left: [pay, inState("zog")],
          ...OK,
          ...PROVIDER,
          more: lostCall,
          critical,
          ...other,
        },
      ] as const,
  ),
  [
    "a worker notes a failure, and nothing critical is missing",
    null,
    { whole: [inState("zag"), ...number(99)], left: [inState("zog"), ...number(99)], ...OK, shown: ["c"] },
  ],
  [
    "it stores less, and lacks another row too",
    "acknowledged-in-part",
    {
      whole: [inState("zag"), b, mail],
      left: [added("a", { id: 1, s: null })],
      ...OK,
      hitsProvider: true,
      shown: ["a"],
    },
  ],
  [
    "it stores less after a kill at the provider",
    "acknowledged-in-part",
    {
      whole: [inState("zag"), mail],
      left: [added("a", { id: 1, s: null })],
      ...OK,
      hitsProvider: true,
      fault: "kill",
      shown: ["a"],
    },
  ],
  [
    "a mail is missing after a refusal",
    "leftover",
    { ...halfDone, whole: [a, mail], hitsProvider: true, status: 409 },
  ],
  [
    "only a session is left to delete",
    "leftover",
    { whole: [part, session], left: [part], retry: [[part], 500] },
  ],
  [
    "a retry is accepted, and the owner stays",
    "leftover",
    { whole: [part, owner], left: [part], retry: [[part], 200] },
  ],
  [
    "a balance grows by a little more",
    "optional-part-lost",
    { whole: number(110), left: number(112), ...OK },
  ],
  [
    "BullMQ has a job waiting",
    "acknowledged-but-lost",
    { whole: [a], left: [added("bull:q:wait", { key: "bull:q:wait" })], ...OK },
  ],
  [
    "a dead letter quotes a value",
    null,
    {
      whole: [added("a", { id: 1, x: "ann-marie" })],
      left: [added("z", { id: 9, p: "for ann-marie" })],
      ...OK,
    },
  ],
  [
    "another row has a short value within its text",
    "acknowledged-but-lost",
    { whole: [a], left: [added("z", { id: 9, p: "planned" })], ...OK },
  ],
  ["an empty text is no mark", "optional-part-lost", { whole: [inState("zag")], left: [inState("")], ...OK }],
  ["a time is no mark", "optional-part-lost", { whole: [inState("zag")], left: [inState(NOW)], ...OK }],
  ["a code in place of a word is a mark", null, { whole: [inState("zag")], left: [inState("E-503")], ...OK }],
  [
    "a row is deleted, not changed",
    "acknowledged-in-part",
    { whole: word("zag"), left: word("zag").slice(0, 1), ...OK, shown: ["c"] },
  ],
  [
    "a balance changes without its ledger row, and no read shows either",
    "amounts-in-part",
    {
      whole: [...number(95), added("l", { id: 1, n: 5 })],
      left: number(95),
      retry: [[...number(90), added("l", { id: 1, n: 5 })], 200],
    },
  ],
  ["reads fail", "reads-fail", { whole: [a], left: [a], isUnreadable: true }],
  ["reads fail beside a leftover", "reads-fail", { whole: [a, b], left: [a], ...OK, isUnreadable: true }],
  ["an error follows the whole effect", null, { whole: [a, b], left: [a, b], shown: ["a"] }],

  [
    "a read at once shows nothing",
    "own-write-unseen",
    { whole: [a], left: [], ...OK, fault: "slow-commit", shown: ["a"] },
  ],
  [
    "a read at once shows a part",
    null,
    { whole: [a, b], left: [a], ...OK, fault: "slow-commit", shown: ["a", "b"] },
  ],
  ["no read would show it", null, { whole: [a], left: [], ...OK, fault: "slow-commit" }],
  ["a slow commit is refused", null, { whole: [a], left: [], fault: "slow-commit", shown: ["a"] }],

  [
    "only a slow worker updates",
    "job-before-commit",
    { whole: [inState("zig")], left: [inState("zag")], ...OK, fault: "slow-worker", shown: ["a"] },
  ],
  [
    "only a slow worker inserts",
    "job-before-commit",
    { whole: [a], left: [a, b], ...OK, fault: "slow-worker", shown: ["b"] },
  ],
  [
    "only a slow worker sends",
    "job-before-commit",
    { whole: [a], left: [a, mail], ...OK, fault: "slow-worker" },
  ],
  [
    "no read shows the worker's row",
    "early-job-unseen",
    { whole: [a], left: [a, b], ...OK, fault: "slow-worker" },
  ],
  [
    "either order does the work",
    null,
    { whole: [a, b], left: [a, b], ...OK, fault: "slow-worker", shown: ["b"] },
  ],

  [
    "the older event is shown",
    "older-event-wins",
    { whole: word("zag"), left: word("zog"), ...REPEAT, isReordered: true, shown: ["c"] },
  ],
  [
    "it is stored, and there is no read",
    "older-event-wins",
    { whole: word("zag"), left: word("zog"), ...REPEAT, isReordered: true },
  ],
  [
    "reads show the later event",
    "older-event-unseen",
    { whole: [a, ...word("zag")], left: [a, ...word("zog")], ...REPEAT, isReordered: true, shown: ["a"] },
  ],
  [
    "the order does not matter",
    null,
    { whole: word("zag"), left: word("zag"), ...REPEAT, isReordered: true, shown: ["c"] },
  ],

  ["a charge is repeated", "paid-twice", { whole: [pay], left: [payTwice], ...OK, critical }],
  [
    "it is repeated, and a failure is noted",
    "paid-twice",
    { whole: [pay, inState("zag")], left: [payTwice, inState("zog")], ...OK, critical },
  ],
  [
    "a retry with its key charges again",
    "paid-twice",
    { whole: [pay, a], left: [pay], retry: [[payTwice, a], 200], identity: "key", critical },
  ],
  ["a mail is repeated after a fault", "repeat-unseen", { whole: [mail], left: [sent("/m", {}, 2)], ...OK }],
  [
    "each delivery sends a mail",
    "sent-twice",
    { whole: [mail], left: [mail], ...REPEAT, retry: [[sent("/m", {}, 2)], 200] },
  ],
  [
    "each delivery adds a row",
    "stored-twice",
    { whole: [a], left: [a], ...REPEAT, retry: [[a, a2], 200], shown: ["a"] },
  ],
  [
    "each delivery adds a row that no read shows",
    "repeat-unseen",
    { whole: [a], left: [a], ...REPEAT, retry: [[a, a2], 200] },
  ],
  [
    "a key does not stop a second row",
    "stored-twice",
    { whole: [a], left: [a], ...REPEAT, identity: "key", retry: [[a, a2], 200] },
  ],
  [
    "a second delivery does nothing",
    null,
    { whole: [a], left: [a], ...REPEAT, retry: [[a], 200], shown: ["a"] },
  ],
  [
    "a retry without a key is a new request",
    null,
    { whole: [a], left: [a], retry: [[a, a2], 200], shown: ["a"] },
  ],
  ["a balance grows twice", "stored-twice", { whole: number(110), left: number(120), ...OK }],
  ["a counter grows twice", "stored-twice", { whole: number(101), left: number(102), ...OK, shown: ["c"] }],
  [
    "a second row has the next number",
    "stored-twice",
    { whole: [inState("N-1")], left: [inState("N-1"), added("a", { id: 2, s: "N-2" })], ...OK, shown: ["a"] },
  ],
  [
    "a worker counts its attempts, and notes the error",
    null,
    {
      whole: [job({}), pay],
      steps: working,
      left: [job({ t: 2, e: "503" }), pay],
      ...OK,
      shown: ["j"],
      critical,
    },
  ],
  [
    "it does so for a job of the setup",
    null,
    {
      whole: [added("j", { id: 2, s: "zag", t: 1, e: null }), pay, ...older({})],
      idle: older({}),
      left: [added("j", { id: 2, s: "zag", t: 1, e: null }), pay, ...older({ t: 2, e: "503" })],
      ...OK,
      shown: ["j"],
      critical,
    },
  ],
  [
    "it adds an amount twice",
    "acknowledged-in-part",
    { whole: [job({ t: 10 })], steps: working, left: [job({ t: 20 })], ...OK, shown: ["j"] },
  ],

  ["a 200 has no effect", "acknowledged-but-lost", { whole: [a], left: [], ...OK }],
  [
    "a restart adds a row of its own",
    "acknowledged-but-lost",
    { whole: [a], left: [added("z", { id: 9, h: "boot" })], ...OK, fault: "kill" },
  ],
  ["a retry gets 200 without an effect", "acknowledged-but-lost", { whole: [a], left: [], retry: [[], 200] }],
  [
    "a dead letter tells of it",
    null,
    { whole: [a], left: [added("z", { id: 9, p: "ann", e: "zog" })], ...OK },
  ],
  [
    "a time is not noted",
    "timestamp-lost",
    { whole: [added("v", { id: 1, r: 7, t: NOW })], left: [], ...OK },
  ],
  ["a time is not set", "timestamp-lost", { whole: changed("v", { t: null }, { t: NOW }), left: [], ...OK }],
  [
    "a read shows that time",
    "acknowledged-but-lost",
    { whole: changed("v", { t: null }, { t: NOW }), left: [], ...OK, shown: ["v"] },
  ],
  [
    "a balance is lost with it",
    "acknowledged-but-lost",
    { whole: changed("v", { t: null, n: 1 }, { t: NOW, n: 6 }), left: [], ...OK },
  ],
  [
    "a number of the request is lost with it",
    "acknowledged-but-lost",
    {
      whole: [added("v", { id: 1, n: 7, t: NOW })],
      usual: { calls: [httpCall("/v", { from: "clients", body: { n: 7 } })] },
      left: [],
      ...OK,
    },
  ],
  [
    "a 200 lacks a part that a read shows",
    "acknowledged-in-part",
    { whole: [a, b], left: [a], ...OK, shown: ["b"] },
  ],
  ["a 200 lacks its charge", "acknowledged-in-part", { whole: [a, pay], left: [a], ...OK, critical }],
  [
    "a 200 lacks a part that no read shows",
    "optional-part-lost",
    { whole: [a, b], left: [a], ...OK, shown: ["a"] },
  ],
  [
    "it stores what it can without the provider",
    "optional-part-lost",
    {
      whole: [inState("zag"), mail],
      left: [added("a", { id: 1, s: null })],
      ...OK,
      hitsProvider: true,
      shown: ["a"],
    },
  ],
  [
    "a job stays in a state that it always passes",
    "acknowledged-in-part",
    { whole: [job({})], steps: working, left: [job({ s: "zig" })], ...OK, shown: ["j"] },
  ],
  [
    "it stays there, and no read shows that",
    "never-ends",
    { whole: [job({})], steps: working, left: [job({ s: "zig" })], ...OK },
  ],
  [
    "a job ends in a state that only a fault brings",
    null,
    { whole: [job({})], steps: working, left: [job({ s: "zog" })], ...OK, shown: ["j"] },
  ],
  [
    "a job stays, with an error beside it",
    null,
    { whole: [job({})], steps: working, left: [job({ s: "zig", e: "HTTP 503" })], ...OK, shown: ["j"] },
  ],
  [
    "reads lag behind",
    "stale-read",
    { whole: [a], left: [a], ...OK, shown: ["a"], more: { reads: [answer(200, [])] } },
  ],
  [
    "a restart has ended the reader's session",
    null,
    { whole: [a], left: [a], ...OK, shown: ["a"], more: { reads: [answer(401)] } },
  ],

  [
    "a failure is noted in a list",
    null,
    {
      whole: [mail, ...changed("f", { l: ["zag"] }, { l: ["zag", "zag"] })],
      left: [mail, ...changed("f", { l: ["zag"] }, { l: ["zag", "zog"] })],
      retry: [[mail], 200],
      ...PROVIDER,
      shown: ["f"],
    },
  ],
  [
    "a failure is noted, and the charge stays",
    "paid-but-failed",
    {
      whole: [pay, inState("zag")],
      left: [pay, inState("zog")],
      retry: [[pay, inState("zog")], 409],
      critical,
    },
  ],
  [
    "a worker takes a charge for failed",
    "paid-but-failed",
    {
      whole: [pay, inState("zag")],
      left: [pay, inState("zog")],
      ...OK,
      ...PROVIDER,
      more: lostCall,
      critical,
    },
  ],
  [
    "a worker notes a charge that has failed",
    null,
    { whole: [pay, inState("zag")], left: [inState("zog")], ...OK, hitsProvider: true, critical },
  ],
  [
    "a failure is noted, and the stock stays taken",
    "not-compensated",
    {
      whole: [inState("zag"), ...number(99)],
      left: [inState("zog"), ...number(99)],
      retry: [[], 409],
      shown: ["c"],
    },
  ],
  [
    "a worker gives up, and the stock stays taken",
    "not-compensated",
    {
      whole: [pay, inState("zag"), ...number(99)],
      left: [inState("zog"), ...number(99)],
      ...OK,
      shown: ["c"],
      critical,
    },
  ],
  [
    "the stock is given back, but the retry is blocked",
    "retry-refused",
    { whole: [inState("zag"), ...number(99)], left: [inState("zog")], retry: [[], 409], shown: ["c"] },
  ],
  [
    "an entry reverses another, but the retry is blocked",
    "retry-refused",
    {
      whole: [added("l", { id: 1, n: 5 }), b],
      left: [added("l", { id: 1, n: 5 }), added("l", { id: 2, n: -5 })],
      retry: [[], 409],
      shown: ["l"],
    },
  ],
  [
    "a charge has no order",
    "paid-in-part",
    { whole: [pay, a], left: [pay], retry: [[payTwice, a], 200], critical },
  ],
  [
    "another call takes it back",
    null,
    { whole: [pay, a], left: [pay, sent("/u")], retry: [[payTwice, sent("/u"), a], 200], critical },
  ],
  [
    "it takes back the charge of a stored order",
    "acknowledged-in-part",
    { whole: [pay, a], left: [pay, a, sent("/u")], ...OK, more: refund({ c: "ch_71" }), critical },
  ],
  [
    "it only asks about that charge",
    null,
    { whole: [pay, a], left: [pay, a, sent("/u")], ...OK, more: refund({ q: "ann" }), critical },
  ],

  ["nothing is done, and the retry is refused", "retry-refused", { whole: [a], left: [], retry: [[], 409] }],
  ["a recorded failure blocks the retry", "retry-refused", { ...reverted, retry: [reverted.left, 409] }],
  ["a recorded failure fails every retry", "retry-refused", { ...reverted, retry: [reverted.left, 500] }],
  [
    "a recorded failure blocks its key",
    "retry-refused",
    { ...reverted, retry: [reverted.left, 409], identity: "key" },
  ],
  [
    "a key repeats the response of a recorded failure",
    null,
    { ...reverted, retry: [reverted.left, 500], identity: "key" },
  ],
  ["a retry takes over from a recorded failure", null, { ...reverted, retry: [reverted.whole, 200] }],
  [
    "a 2xx reports a failed part, and its repeat is a conflict",
    null,
    { ...reverted, ...OK, isAcknowledged: false, retry: [reverted.left, 409] },
  ],
  ["the retry needs a login", null, { whole: [a], left: [], retry: [[], 401] }],
  [
    "an old row is wrong until the retry",
    "wrong-until-retried",
    { whole: [...word("zag"), b], left: word("zag"), retry: [[...word("zag"), b], 200], shown: ["c", "b"] },
  ],
  [
    "a new row waits for the retry",
    "left-until-retried",
    { whole: [a, b], left: [a], retry: [[a, b], 200], shown: ["a", "b"] },
  ],
  [
    "a retry with a key finishes it",
    null,
    { whole: [a, b], left: [a], retry: [[a, b], 200], identity: "key", shown: ["a", "b"] },
  ],
  ["a read shows a part", "part-visible", { ...halfDone, retry: [[a, a2, b], 200], shown: ["a", "b"] }],
  ["a retry leaves a part behind", "leftover", { ...halfDone, retry: [[a, a2, b], 200] }],
  ["half is stored, and the retry is refused", "rest-never-comes", halfDone],
  ["the service does without the rest", "leftover", { ...halfDone, isRestOptional: true }],
  ["a read misses that rest", "rest-never-comes", { ...halfDone, isRestOptional: true, shown: ["b"] }],
  [
    "the rest is a row that expires",
    "leftover",
    { ...halfDone, whole: [a, added("b", { id: 1, t: TOMORROW })] },
  ],
  [
    "the rest is a row with a time",
    "rest-never-comes",
    { ...halfDone, whole: [a, added("b", { id: 1, t: NOW })] },
  ],
  [
    "the rest is a secret for the client",
    "leftover",
    {
      ...halfDone,
      whole: [a, added("b", { id: 1, k: SECRET })],
      usual: { answers: [answer(200, { k: SECRET })] },
    },
  ],
  [
    "the rest has an id for the client",
    "rest-never-comes",
    { ...halfDone, whole: [a, added("b", { id: SECRET })], usual: { answers: [answer(200, { k: SECRET })] } },
  ],
  ["a crash takes a mail", "leftover", { ...halfDone, whole: [a, mail], fault: "kill" }],
  [
    "a mail fails the request for good",
    "rest-never-comes",
    { ...halfDone, whole: [a, mail], hitsProvider: true },
  ],

  [
    "an owner stays without its parts",
    "half-deleted",
    { whole: [part, owner], left: [part], retry: [[part], 404] },
  ],
  [
    "it cannot log in again",
    "half-deleted",
    { whole: [session, part, owner], left: [session, part], retry: [[session, part], 401] },
  ],
  [
    "it has lost only its session",
    "leftover",
    { whole: [session, part, owner], left: [session], retry: [[session], 401] },
  ],
  [
    "parts stay without their owner",
    "leftover",
    { whole: [owner, part], left: [owner], retry: [[owner], 404] },
  ],
  [
    "and the retry fails on them",
    "half-deleted",
    { whole: [owner, part], left: [owner], retry: [[owner], 500] },
  ],
  [
    "a retry deletes the owner",
    "left-until-retried",
    { whole: [part, owner], left: [part], retry: [[part, owner], 200] },
  ],

  [
    "a read at once does not find it",
    "own-write-unseen",
    { whole: [a], left: [], ...OK, fault: "slow-commit", shown: ["a"], more: { reads: [answer(404)] } },
  ],
  [
    "a balance and its entry are there twice",
    "stored-twice",
    { whole: [a, b, ...number(110)], left: [a, a2, b, ...number(120)], ...OK, shown: ["b"] },
  ],
  [
    "a retry with its key finishes it, and repeats a part",
    "stored-twice",
    { whole: [a, b], left: [a], retry: [[a, a2, b], 200], identity: "key", shown: ["a"] },
  ],
  [
    "a retry without a key does so",
    "leftover",
    { whole: [a, b], left: [a], retry: [[a, a2, b], 200], shown: ["a"] },
  ],
  [
    "a number changes with the noted failure, and the retry is blocked",
    "retry-refused",
    {
      whole: changed("c", { s: "zig", n: 1 }, { s: "zag" }),
      left: changed("c", { s: "zig", n: 1 }, { s: "zog", n: 0 }),
      retry: [[], 409],
      shown: ["c"],
    },
  ],
  ["half is stored, and the retry needs a login", "leftover", { ...halfDone, retry: [[a], 401] }],
  [
    "it stores less beside a charge",
    "acknowledged-in-part",
    {
      whole: [inState("zag"), pay],
      left: [added("a", { id: 1, s: null }), pay],
      ...OK,
      ...PROVIDER,
      shown: ["a"],
      critical,
    },
  ],
  [
    "BullMQ has given a job up",
    null,
    { whole: [a], left: [added("bull:q:failed", { key: "bull:q:failed" })], ...OK },
  ],
  [
    "a job has counted less",
    "acknowledged-in-part",
    { whole: [job({})], steps: working, left: [job({ t: 0 })], ...OK, shown: ["j"] },
  ],
  [
    "small ids leave open which is the owner",
    "leftover",
    {
      whole: [removed("o", { id: 1, u: 1 }), removed("p", { id: 1, r: 1 })],
      left: [removed("o", { id: 1, u: 1 })],
      retry: [[removed("o", { id: 1, u: 1 })], 404],
    },
  ],
  [
    "it has lost only the token that it presents",
    "leftover",
    {
      whole: [token, owner],
      usual: { calls: [httpCall("/o", { from: "clients", headers: { cookie: SECRET } })] },
      left: [token],
      retry: [[token], 401],
    },
  ],
];

test.each(CASES)('the outcome of a failed request, "%s", is judged under the rule %s', (_, rule, story) => {
  const verdict = judge(attemptOf(story));
  expect(verdict && [verdict.rule, verdict.isFailure]).toEqual(rule && [rule, rule in FAILURES]);
});

test("every partial-failure rule has a test case and a section in the manual", () => {
  const rules = Object.keys({ ...FAILURES, ...WARNINGS });
  expect(rules.filter((name) => !CASES.some(([, rule]) => rule === name))).toEqual([]);
  const manual = readFileSync(
    new URL("../../../docs/reference/partial-failures.md", import.meta.url),
    "utf8",
  );
  const listed = (verdict: string) =>
    [...manual.matchAll(new RegExp(`^### \`([\\w-]+)\`\\s+\\*\\*${verdict}`, "gm"))].map(([, name]) => name);
  expect(listed("Failure")).toEqual([...Object.keys(FAILURES), ...START_RULES, AWAY_RULE]);
  expect(listed("Warning")).toEqual(Object.keys(WARNINGS));
});

test('a lost write is only a warning if a mock answered "there is no route", but a crash is still a failure', () => {
  const unknown = {
    ...httpCall("/q"),
    answer: { status: "404", summary: "404 there is no route" },
  } as LiveCall;
  const lost = { whole: [a], left: [], ...OK };
  const story: Story = { ...lost, more: { calls: [unknown] } };
  expect(judge(attemptOf(story))).toMatchObject({ rule: "acknowledged-but-lost", isFailure: false });
  const crashed = { ...story, more: { ...story.more, crash: "api ended" } };
  expect(judge(attemptOf(crashed))).toMatchObject({ rule: "crash", isFailure: true });
});

function cause(story: Story): string {
  const attempt = attemptOf(story);
  return causeOf({ attempt, verdict: defined(judge(attempt)) }, "POST /a");
}

test.each<[string, Story]>([
  ["rest-never-comes after a failed call: b", halfDone],
  ["rest-never-comes after a failed call: b", { ...halfDone, fault: "lost-answer" }],
  ["rest-never-comes after a kill: b", { ...halfDone, fault: "sigterm" }],
  ["rest-never-comes after a failed call: b, c.n", { ...halfDone, whole: [a, ...number(99), b] }],
  ["paid-twice after a redelivery: POST /p", { whole: [pay], left: [payTwice], ...REPEAT, critical }],
])('a half-completed request is grouped under the cause "%s"', (expected, story) => {
  expect(cause(story)).toBe(expected);
});

test("two warnings about the same unsent mail are grouped under one cause, even if different faults produced them", () => {
  const unsent = cause({ whole: [a, mail], left: [a], ...OK });
  expect(cause({ ...halfDone, whole: [a, mail], fault: "kill" })).toBe(unsent);
  expect(cause({ whole: [a, b], left: [a], ...OK })).not.toBe(unsent);
});

test("a suspected partial failure that a rerun does not show is listed as unconfirmed, or as a warning if it repaired itself", () => {
  const suspected = { orderCount: 1, isSuspect: true, suspicion: "Suspected." };
  const listed = (last: object) =>
    warningOf({ scenario: "partial-failures" }, suspected, { orderCount: 1, isSuspect: false, ...last });
  expect(listed({})).toEqual({ name: "unconfirmed-partial-failure", warning: "Suspected." });
  expect(listed({ hasHealed: true })).toEqual({ name: "partial-failure-warning" });
});
