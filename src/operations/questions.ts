/**
 * Request-response messaging between the programs on a cluster's nodes, separate from the cached data. A request is called a
 * question.
 *
 * The cache uses it too, for example to list keys. A program cannot replace the handlers of the cache's own topics, and a low
 * `limits.valueBytesMax` does not apply to them.
 *
 * A question is sent once, so its handler runs at most once. Nodes of releases without this feature do not respond.
 */
import { inBackground } from "@phyxius/clock";
import { EffectInterruptedError, EffectTimeoutError, type RunContext } from "@phyxius/effect";
import { requireDeadline, requireKey } from "../base/arguments.ts";
import {
  ConnectionResetError,
  InvalidArgumentError,
  messageOf,
  StoppedError,
  UnavailableError,
} from "../base/errors.ts";
import { nodesOf } from "../base/configuration.ts";
import { requireOptions } from "../base/names.ts";
import { ownBodyBytesMax } from "../wire/frame-bytes.ts";
import type { Limits } from "../base/options.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";
import { isObject, replyTo } from "../replication/policy-bodies.ts";
import { pause } from "../base/timers.ts";
import { type Json, type PolicyReply, type PolicyRequest, QUESTION } from "../base/messages.ts";
import type { OperationOptions } from "./operation-options.ts";
import type { Operations } from "./operations.ts";

/** Handles a question from the node `from`. If it throws, the error message is sent back to that node. */
export type AnswerQuestion = (body: Json, from: string) => Json | Promise<Json>;

export type AskQuestion = (
  node: string,
  topic: string,
  body: Json,
  options?: OperationOptions,
) => Promise<Json>;

export interface Asking {
  readonly ask: AskQuestion;
  readonly onAsk: (topic: string, answer: AnswerQuestion) => () => void;
}

export interface Questions extends Asking {
  /** Like `ask`, for background work: the wait does not keep the Node.js process alive. */
  readonly askAside: AskQuestion;
  /** The interface for user programs, whose topics cannot collide with the cache's own. */
  readonly programs: Asking;
  /** Handles a peer's question. Returns null, because the response is sent asynchronously. */
  answer(from: string, request: PolicyRequest): PolicyReply | null;
}

type Work = (context: RunContext) => Promise<Json>;

/**
 * The number of attempts without a pause. A lagging node learns the configuration within two round trips, unless a message is
 * lost.
 */
const ATTEMPTS_AT_ONCE = 3;
/** The prefix that escapes a program's topic if the cache has a topic of the same name. */
const MARK = "\u0000";

export function createQuestions(
  kit: Pick<
    PolicyKit,
    | "self"
    | "state"
    | "membership"
    | "rpc"
    | "incarnation"
    | "incarnations"
    | "timing"
    | "reply"
    | "clock"
    | "underWay"
  >,
  operations: Pick<Operations, "within" | "aside">,
  limits: Limits,
): Questions {
  const { self, state, membership, rpc, incarnation, timing, clock, underWay } = kit;
  const answers = new Map<string, AnswerQuestion>();
  const ownTopics = new Set<string>();
  const ownBytesMax = ownBodyBytesMax(limits);

  /** Escapes a program's topic if it collides with one of the cache's. An already escaped name gets another mark, to stay distinct. */
  function marked(topic: string): string {
    let bare = topic;
    while (bare.startsWith(MARK)) bare = bare.slice(MARK.length);
    return ownTopics.has(bare) ? MARK + topic : topic;
  }

  /** Throws unless the node is a peer or a member. A new member may be known before there is a connection to it. */
  function requireNode(node: string): void {
    const known = new Set([self, ...state.deref().nodes.keys(), ...nodesOf(membership.configuration)]);
    if (known.has(node)) return;
    const problem = `"${node}" is no node of the cluster: ${[...known].join(", ")}`;
    throw new InvalidArgumentError("invalid-members", problem);
  }

  function answerOf(topic: string): AnswerQuestion {
    const answer = answers.get(topic);
    if (answer === undefined) throw new Error(`no program answers questions of ${quoted(topic)} there`);
    return answer;
  }

  function requireBody(topic: string, body: Json): void {
    const bytes = Buffer.byteLength(textOf(body));
    const [bytesMax, reason] = ownTopics.has(topic)
      ? [ownBytesMax, "what fits into one message between nodes"]
      : [limits.valueBytesMax, "limits.valueBytesMax"];
    if (bytes <= bytesMax) return;
    throw new InvalidArgumentError(
      "invalid-value",
      `a question or an answer has ${bytes} bytes; at most ${bytesMax} (${reason})`,
    );
  }

  async function answerHere(topic: string, body: Json, from: string): Promise<Json> {
    const given = await answerOf(topic)(body, from);
    requireBody(topic, given);
    return given;
  }

  /** Runs the local handler, and reports its failure in the same way as a remote handler's. */
  async function askHere(topic: string, body: Json): Promise<Json> {
    try {
      return await answerHere(topic, body, self);
    } catch (error) {
      if (error instanceof StoppedError || error instanceof UnavailableError) throw error;
      return answerIn(self, topic, { problem: messageOf(error) });
    }
  }

  type Within = (typeof operations)["within" | "aside"];

  async function askPeer(
    node: string,
    topic: string,
    body: Json,
    within: (work: Work) => Promise<Json>,
  ): Promise<Json> {
    let request = 0;
    const endUnderWay = underWay.begin(clock.now().monoMs);
    try {
      return await within(async (context) => {
        for (let attempt = 1; ; attempt++) {
          request = rpc.nextRequest();
          const message = {
            incarnation,
            request,
            kind: QUESTION,
            key: topic,
            record: null,
            body: body ?? null,
          };
          const reply = await rpc.ask(node, { type: "policy", ...message });
          // Any other response means that the two nodes had different configurations, so the question is sent again.
          if (reply.type === "policy-reply") return answerIn(node, topic, reply.body);
          // A lagging node may need some time to learn the current configuration.
          if (attempt >= ATTEMPTS_AT_ONCE) await pause(inBackground(clock), context, timing.retryMs);
        }
      });
    } finally {
      endUnderWay();
      rpc.forget(request);
    }
  }

  function askWithin(limit: Within): AskQuestion {
    return async (node, topic, body, options) => {
      const { deadlineMs = timing.deadlineMs } = options ?? {};
      requireOptions("", options, ["deadlineMs"]);
      requireDeadline(deadlineMs);
      requireBody(topic, body);
      requireNode(node);
      const within = (work: Work): Promise<Json> => limit(deadlineMs, work);
      try {
        if (node !== self) return await askPeer(node, topic, body, within);
        return await within(() => askHere(topic, body));
      } catch (error) {
        if (error instanceof EffectInterruptedError) throw new StoppedError();
        if (!(error instanceof EffectTimeoutError || error instanceof ConnectionResetError)) throw error;
        const problem = error instanceof EffectTimeoutError ? `within ${deadlineMs} ms` : "since it is gone";
        throw new UnavailableError(`${node} did not answer a question of ${quoted(topic)} ${problem}`);
      }
    };
  }

  function onAsk(topic: string, answer: AnswerQuestion): () => void {
    answers.set(topic, answer);
    return () => {
      if (answers.get(topic) === answer) answers.delete(topic);
    };
  }

  const ask = askWithin(operations.within);

  return {
    ask,
    askAside: askWithin(operations.aside),

    onAsk(topic, answer) {
      ownTopics.add(topic);
      return onAsk(topic, answer);
    },

    programs: {
      ask(node, topic, body, options) {
        requireKey(topic, limits, "topic");
        return ask(node, marked(topic), body, options);
      },
      onAsk: (topic: unknown, answer) => onAsk(marked(String(topic)), answer),
    },

    answer(from, request) {
      void answerHere(request.key, request.body, from).then(
        (answer) => kit.reply(from, replyTo(kit, request, { answer })),
        (error: unknown) => kit.reply(from, replyTo(kit, request, { problem: messageOf(error) })),
      );
      return null;
    },
  };
}

function quoted(topic: string): string {
  return `"${topic.startsWith(MARK) ? topic.slice(MARK.length) : topic}"`;
}

/** @throws InvalidArgumentError if the body cannot be serialized as JSON */
function textOf(body: Json): string {
  try {
    return JSON.stringify(body) ?? "";
  } catch (error) {
    throw new InvalidArgumentError(
      "invalid-value",
      `a question or an answer must be JSON: ${messageOf(error)}`,
    );
  }
}

function answerIn(node: string, topic: string, body: Json): Json {
  if (isObject(body) && body["answer"] !== undefined) return body["answer"];
  const problem = isObject(body) ? body["problem"] : null;
  const why = typeof problem === "string" ? problem : "its answer makes no sense";
  throw new UnavailableError(`${node} could not answer a question of ${quoted(topic)}: ${why}`);
}
