import { expect, test } from "vitest";
import { LeaderInference } from "../../../sim/services/machine-file/infer-leader.ts";

const REPLICAS = ["a", "b", "c"];
/** The sizes of messages in bytes, which is all that the inference sees of them. */
const [PRE_VOTE, VOTE, APPEND, RESPONSE] = [43, 40, 70, 20];

function createCluster() {
  const inference = new LeaderInference(REPLICAS);
  let nowUs = 0;
  const wait = (ms: number): void => void (nowUs += ms * 1000);
  /** Writes a header and a body for each message, as an HTTP client may. */
  function send(from: string, to: string, ...sizes: number[]): void {
    wait(2);
    for (const part of sizes.flatMap((size) => [100, size])) inference.noteWrite(from, to, nowUs, part);
  }
  function call(from: string, receivers: readonly string[], size: number): void {
    for (const to of receivers) send(from, to, size);
    for (const to of receivers) send(to, from, RESPONSE);
  }
  function heartbeats(from: string, receivers: readonly string[], count: number, size = APPEND): void {
    for (let round = 0; round < count; round++) {
      wait(50);
      call(from, receivers, size);
    }
  }
  return { inference, wait, send, call, heartbeats };
}

function ledByA(election = [VOTE]) {
  const cluster = createCluster();
  for (const size of [...election, APPEND]) cluster.call("a", ["b", "c"], size);
  cluster.heartbeats("a", ["b", "c"], 4);
  expect(cluster.inference.leader).toBe("a");
  cluster.wait(300);
  return cluster;
}

test.each([
  ["a vote", [VOTE]],
  ["a pre-vote and a vote", [PRE_VOTE, VOTE]],
])("after %s, a later leader is recognized at its first message and no earlier", (_, election) => {
  const { inference, call, send } = ledByA(election);
  for (const size of election) call("b", ["c"], size + 1);
  expect(inference.leader).toBe("a");
  send("b", "c", APPEND + 50);
  expect(inference.leader).toBe("b");
});

test("if votes and heartbeats have the same size, a later leader is recognized by its heartbeats", () => {
  const { inference, call, heartbeats } = ledByA([APPEND]);
  call("b", ["c"], APPEND);
  expect(inference.leader).toBe("a");
  heartbeats("b", ["c"], 8);
  expect(inference.leader).toBe("b");
});

test("a candidate that has just rejected a rival is recognized at its first message", () => {
  const { inference, call, send } = ledByA();
  call("c", ["b"], VOTE);
  call("b", ["c"], VOTE);
  send("b", "c", APPEND);
  expect(inference.leader).toBe("b");
});

test("a winner that responds to an old request of the deposed leader is recognized at its first message", () => {
  const { inference, call, send } = ledByA();
  call("b", ["a"], VOTE);
  call("a", ["b"], APPEND);
  send("b", "a", APPEND);
  expect(inference.leader).toBe("b");
});

test("the size of a vote request is learned even if the first election had two candidates", () => {
  const { inference, call, send, heartbeats, wait } = createCluster();
  call("a", ["b", "c"], VOTE);
  call("b", ["c"], VOTE);
  heartbeats("a", ["b", "c"], 4);
  wait(300);
  call("b", ["c"], VOTE);
  send("b", "c", APPEND);
  expect(inference.leader).toBe("b");
});

test("a candidate that is rejected again and again does not lead", () => {
  const { inference, heartbeats } = ledByA();
  heartbeats("b", ["c"], 20, VOTE);
  expect(inference.leader).toBe("a");
});

test("two candidates that reject each other do not lead", () => {
  const { inference, send } = ledByA();
  for (const size of [VOTE, RESPONSE]) {
    send("b", "c", size);
    send("c", "b", size);
  }
  expect(inference.leader).toBe("a");
});

test("a deposed leader whose last requests get responses does not lead again", () => {
  const { inference, call, heartbeats } = ledByA();
  for (const size of [VOTE, APPEND]) call("b", ["c"], size);
  heartbeats("a", ["c"], 3);
  expect(inference.leader).toBe("b");
});

test("old requests that leave together on a new connection are no election", () => {
  const { inference, send } = ledByA();
  send("b", "c", VOTE, APPEND);
  send("b", "c", APPEND);
  expect(inference.leader).toBe("a");
});

test("replicas that all send heartbeats have no leader", () => {
  const { inference, heartbeats } = createCluster();
  for (let round = 0; round < 20; round++) {
    heartbeats("a", ["b", "c"], 1);
    heartbeats("b", ["a", "c"], 1);
    heartbeats("c", ["a", "b"], 1);
  }
  expect(inference.leader).toBeUndefined();
});

test("the first leader needs responses from all other replicas", () => {
  const { inference, send, heartbeats } = createCluster();
  for (let round = 0; round < 20; round++) {
    heartbeats("a", ["b"], 1);
    send("a", "c", APPEND);
  }
  expect(inference.leader).toBeUndefined();
});

test("a follower that forwards a request after a second response with the size of a vote request does not lead", () => {
  const { inference, send } = ledByA();
  send("a", "b", APPEND);
  send("b", "a", VOTE);
  send("b", "a", VOTE);
  send("b", "a", APPEND + 50);
  expect(inference.leader).toBe("a");
});
