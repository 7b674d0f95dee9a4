import dgram from "node:dgram";
import dns from "node:dns";
import http from "node:http";
import https from "node:https";
import net from "node:net";
import tls from "node:tls";
import { describe, expect, test } from "vitest";
import { createMachines } from "../../../sim/services/nodejs/machines.ts";
import type { Program } from "../../../sim/services/nodejs/program/program.ts";
import { type Conversation, createNotes, type Notes, type Place, TIMERS } from "./conversation.ts";
import { datagramConversations } from "./conversations/datagrams.ts";
import { dnsConversations } from "./conversations/dns.ts";
import { httpConversations } from "./conversations/http.ts";
import { nameConversations } from "./conversations/names.ts";
import { netConversations } from "./conversations/net.ts";
import { oneMachineConversations } from "./conversations/one-machine.ts";
import { requestConversations } from "./conversations/requests.ts";
import { socketConversations } from "./conversations/sockets.ts";
import { streamConversations } from "./conversations/streams.ts";
import { timerConversations } from "./conversations/timers.ts";
import { tlsConversations } from "./conversations/tls.ts";
import { waitingConversations } from "./conversations/waiting.ts";

async function onLoopback(conversation: Conversation): Promise<Notes> {
  const { notes, ...notebook } = createNotes();
  await conversation({ net, http, https, tls, dgram, dns, timers: globalThis, ...notebook });
  return notes;
}

/** Longer than any of them takes. */
const UNTIL_US = 60_000_000;

async function inTheSimulator(conversation: Conversation): Promise<Notes> {
  const { notes, ...notebook } = createNotes();
  let isOver = false;
  const n1: Program = {
    file: "/conversation.js",
    async start({ global: globals, builtIn }) {
      const load = builtIn as (name: string) => never;
      const timers = Object.fromEntries(TIMERS.map((name) => [name, globals[name]])) as Place["timers"];
      const modules = {
        net: load("net"),
        http: load("http"),
        https: load("https"),
        tls: load("tls"),
        dgram: load("dgram"),
        dns: load("dns"),
      };
      await conversation({ ...modules, timers, ...notebook });
      isOver = true;
      return {};
    },
  };
  const { kernel, endings } = createMachines({ programs: { n1 } });
  await kernel.run(UNTIL_US);
  expect(endings.map(({ error }) => error)).toEqual([undefined]);
  expect(isOver, `it ended too early: ${JSON.stringify(notes)}`).toBe(true);
  return notes;
}

describe.each([
  ["timers", timerConversations],
  ["waiting", waitingConversations],
  ["net", netConversations],
  ["sockets", socketConversations],
  ["streams", streamConversations],
  ["datagrams", datagramConversations],
  ["dns", dnsConversations],
  ["names", nameConversations],
  ["one machine", oneMachineConversations],
  ["http", httpConversations],
  ["requests", requestConversations],
  ["tls", tlsConversations],
])("%s", (_module, conversations) => {
  test.each(Object.entries(conversations))(
    "behaves the same in the simulator as on real loopback: %s",
    async (_name, conversation) => {
      expect(await inTheSimulator(conversation)).toEqual(await onLoopback(conversation));
    },
  );
});
