/**
 * `record --send`: sends each step of a request file at most once to the real service. Retries and
 * experiments belong in the simulator.
 */
import { createRequire } from "node:module";
import net from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { Variables } from "../init/draft.ts";
import type { Client } from "../workloads/generated-workload.ts";
import { originsOf } from "../workloads/recorded/replay/fault-free-replays.ts";
import { inputOf } from "../workloads/recorded/replay/inputs.ts";
import { recordedContent } from "../workloads/recorded/replay/recorded-values.ts";
import {
  type Content,
  isToken,
  type Slot,
  type Template,
  templateOf,
} from "../workloads/recorded/replay/template.ts";
import { type Sent, User } from "../workloads/recorded/replay/user.ts";
import {
  isMeantToFail,
  placeholdersIn,
  RECORDED_ID,
  sourcesOf,
  type RecordedStep,
  withPlaceholders,
} from "../workloads/recorded/script/script.ts";
import type { Script } from "../workloads/recorded/script/to-script.ts";
import { onOpenConnections } from "../workloads/recorded/replay/subscriptions.ts";
import { SocketClient, withSockets } from "../workloads/sockets/socket-client.ts";
import { SendGuard } from "./send-guard.ts";

/** The timeout is long because the first request blocks while the databases are copied. */
const TIMEOUT_MS = 120_000;
/** How long to wait after sending a socket message that gets no response. */
const MESSAGE_MS = 250;
const HOST = "localhost";

export const variablesIn = ({ steps }: Script): string[] => [
  ...new Set(steps.flatMap(placeholdersIn).flatMap((text) => /^env\.(\w+)/.exec(text)?.[1] ?? [])),
];

/** The rejected and skipped requests, one line each, with the reason. */
export interface SendReport {
  readonly rejected: string[];
  readonly skipped: string[];
}

/**
 * Builds a request with one fixed value wherever a simulation would try several. An unknown `{{find}}` stays
 * unresolved.
 */
function fixedTemplateOf(step: RecordedStep, origin: string | undefined): Template {
  // Strip `=?` from `{{find}}` placeholders, since `templateOf` would guess the id 1 if the recorded value is
  // missing.
  const template = templateOf(
    withPlaceholders(step, (text) => (text.startsWith("find.") ? text.replace(`=${RECORDED_ID}`, "") : text)),
  );
  function fixed(slot: Slot): Slot {
    const { content } = slot;
    const constant = (value: string): Content => ({ kind: "literal", value, as: content.as, isGuess: true });
    if (content.kind === "origin" && origin !== undefined) return { ...slot, content: constant(origin) };
    if (content.kind !== "find") return slot;
    if (isToken(slot, undefined)) return { ...slot, content: constant("") };
    const [known = content] =
      content.fallback === undefined ? recordedContent(slot) : [constant(content.fallback)];
    return { ...slot, content: known, replaced: content };
  }
  return { ...template, slots: template.slots.map(fixed) };
}

async function sendEachOnce(user: User, signal: AbortSignal): Promise<SendReport> {
  const caller = { id: "send", machine: HOST, signal: () => user.client.timeout(TIMEOUT_MS) };
  const guard = new SendGuard();
  const report: SendReport = { rejected: [], skipped: [] };
  function send(template: Template): Promise<Sent> {
    if (template.step.isSignIn) return user.sendToSignIn(template, caller);
    // Use a seed that simulations never use, since their database copy may already contain the rows that this
    // request creates.
    const seed = `send ${template.step.name}`;
    return user.send(
      template,
      inputOf(template, { seed, stepOf: user.stepOf, linked: guard.valueOf }),
      caller,
    );
  }
  for (const template of user.service.templates.values()) {
    const reason = guard.reasonToSkip(template);
    const sent = reason === undefined ? await send(template) : undefined;
    signal.throwIfAborted();
    guard.note(template, sent);
    if (reason !== undefined) report.skipped.push(`${template.label} (${reason})`);
    if (sent?.refusal !== undefined) report.rejected.push(`${template.label} (${sent.refusal})`);
  }
  return report;
}

/** Sends a request file's steps to the real service on the localhost port `port`, each at most once. */
export async function sendRequests(
  script: Script,
  port: number,
  variables: Readonly<Variables>,
  signal: AbortSignal,
): Promise<SendReport> {
  const sockets = new SocketClient({
    global: globalThis,
    require: createRequire(import.meta.url),
    settle: () => sleep(MESSAGE_MS),
    aside: (work) => work(),
  });
  const client: Client = {
    instance: { builtIn: () => net } as unknown as Client["instance"],
    declared: { $recorded: {} },
    fetch: withSockets(fetch, () => sockets),
    sleep: (ms) => sleep(ms, undefined, { signal }),
    timeout: (ms) => AbortSignal.any([signal, AbortSignal.timeout(ms)]),
    nowMs: () => performance.now(),
    mails: () => [],
    startCount: () => 0,
  };
  // Keep failing steps that a sign-in depends on, since the first step of a two-factor login may return an
  // error status.
  const neededToSignIn = new Set(script.steps.filter(({ isSignIn }) => isSignIn).flatMap(sourcesOf));
  const steps = script.steps
    .filter((step) => step.isSignOut !== true && (!isMeantToFail(step) || neededToSignIn.has(step.name)))
    .map((step) => ({ ...step, recorded: script.recorded.get(step.name) }));
  const [origin] = originsOf(variables, HOST, port).configured;
  const templates = new Map(
    onOpenConnections(steps).map((step) => [step.name, fixedTemplateOf(step, origin)]),
  );
  const user = new User({ machines: [HOST], port, variable: (name) => variables[name], templates }, client);
  return sendEachOnce(user, signal).finally(() => sockets.close());
}
