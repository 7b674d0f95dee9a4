import { expect, test } from "vitest";
import { createLeaderInference } from "../../../sim/services/machine-file/infer-leader.ts";

const REPLICAS = ["a", "b", "c"];
const HEADER = "POST /peer HTTP/1.1\r\nhost: store\r\n\r\n";
const VOTE = [HEADER, '{"rpc":"vote","term":1}'];
const APPEND = [HEADER, '{"rpc":"append","term":1,"entries":[]}'];
const REPLY = ['HTTP/1.1 200 OK\r\n\r\n{"term":1,"ok":true}'];

function createCluster() {
  const hasBecomeLeader = createLeaderInference(REPLICAS);
  const elected: string[] = [];
  let nowUs = 0;
  function send(from: string, to: string, writes: readonly string[]): void {
    nowUs += 1000;
    for (const text of writes) if (hasBecomeLeader(from, to, nowUs, text)) elected.push(from);
  }
  function broadcast(from: string, writes: readonly string[], rounds = 1): void {
    for (let round = 0; round < rounds; round++)
      for (const to of REPLICAS.filter((each) => each !== from)) {
        send(from, to, writes);
        send(to, from, REPLY);
      }
  }
  return { elected, send, broadcast };
}

function ledByA() {
  const cluster = createCluster();
  cluster.broadcast("a", VOTE);
  cluster.broadcast("a", APPEND, 5);
  return cluster;
}

test("a later leader is recognized at its first heartbeat, and not at its vote request to the same route", () => {
  const { elected, send } = ledByA();
  send("b", "c", VOTE);
  expect(elected).toEqual(["a"]);
  send("b", "c", APPEND);
  expect(elected).toEqual(["a", "b"]);
});

test("the heartbeats of a deposed leader count only after it has run for election again", () => {
  const { elected, send } = ledByA();
  send("b", "c", APPEND);
  for (let count = 0; count < 50; count++) send("a", "c", APPEND);
  expect(elected).toEqual(["a", "b"]);
  send("a", "c", VOTE);
  send("a", "c", APPEND);
  expect(elected).toEqual(["a", "b", "a"]);
});

test("one stale heartbeat does not leave a follower in the role of the leader", () => {
  const { elected, send, broadcast } = ledByA();
  send("b", "c", APPEND);
  broadcast("a", APPEND, 20);
  expect(elected).toEqual(["a", "b", "a"]);
});

test("replicas that all send heartbeats have no leader", () => {
  const { elected, broadcast } = createCluster();
  for (let round = 0; round < 20; round++) for (const machine of REPLICAS) broadcast(machine, APPEND);
  expect(elected).toEqual([]);
});

test("a candidate that gets no replies is not a leader", () => {
  const { elected, send } = createCluster();
  for (let round = 0; round < 20; round++) for (const to of ["b", "c"]) send("a", to, VOTE);
  expect(elected).toEqual([]);
});
