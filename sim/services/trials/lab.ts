/** Keeps a system in a known state, sends it requests in a given order, and puts it back afterwards. */
import type { Data } from "../../engine/contract/history.ts";
import type { ProgramEnding } from "../../engine/contract/invariant.ts";
import type { PlanOperation } from "../../engine/contract/plan.ts";
import type { Driver, Sent } from "../../engine/contract/trials.ts";
import { isErrorBody } from "../calls/error-body.ts";
import type { LiveCall } from "../calls/live-call.ts";
import type { CallTap } from "../calls/record-calls.ts";
import type { Effect, SystemEffects } from "../effects/effect.ts";
import { STARTUP_MS } from "../workloads/listening.ts";
import { fieldsOf } from "../workloads/openapi/json.ts";
import { withReferencesResolved } from "../workloads/request-source.ts";
import { type Aliases, aliasesBetween, renamed } from "./aliases.ts";
import { type Answer, hasHung, type HoldPoint, type Observation, type Order } from "./observation.ts";

/** What a run of services offers to trials. */
export interface Site {
  readonly driver: Driver;
  readonly calls: CallTap;
  /** Those that clients call. */
  readonly machines: readonly string[];
  nowUs(): number;
  isListening(): boolean;
  endings(): readonly ProgramEnding[];
  watchEffects(): Promise<SystemEffects>;
}

/** The system does not come up, or not again. Trials cannot go on. */
export class LabError extends Error {
  override readonly name = "LabError";
}

export interface Trial {
  readonly requests: readonly PlanOperation[];
  readonly order: Order;
  readonly reads: readonly PlanOperation[];
  readonly settleMs: number;
  /** Sends the second request to another machine, if there is one. */
  readonly isApart?: boolean;
  /** Opens two connections first, by two reads at once, so that neither request is late for want of one. */
  readonly warmsUp?: boolean;
  /** A sequence ends with the first request that is refused. */
  readonly endsAtRefusal?: boolean;
}

interface Open {
  readonly request: PlanOperation;
  readonly operation: string;
  readonly input: Data;
  readonly callUs: number;
  readonly sent: Sent;
}

/** A request has settled when none of its calls was under way for so long. */
const QUIET_MS = 10;
/** A call may wait for ever, as for the next job of a queue. */
const QUIET_MS_MAX = 2000;
/** For connections that a program opens after it listens. */
const WARM_UP_MS = 500;
const STILL_STARTING = /\bECONNREFUSED\b|^HTTP 50[23]\b/;

export class Lab {
  readonly setup: PlanOperation[] = [];
  /** What has followed the setup. See `enter`. */
  before: readonly PlanOperation[] = [];
  /** How long the work of the setup may go on. */
  setupSettleMs = 0;
  private readonly site: Site;
  private readonly effects: SystemEffects;
  private readonly outputs = new Map<string, Data>();
  private effectsOfBefore: Effect[] = [];
  /** What each request of the setup and of `before` gave: at first, and since the last restart. */
  private readonly firstResults = new Map<PlanOperation, unknown>();
  private readonly results = new Map<PlanOperation, unknown>();
  private aliases: Aliases = new Map();
  private isSpoilt = false;
  private hasSeparateIds = false;
  private operationCount = 0;

  private constructor(site: Site, effects: SystemEffects) {
    this.site = site;
    this.effects = effects;
  }

  /** @throws LabError */
  static async open(site: Site, readyMs: number): Promise<Lab> {
    await site.driver.wait(readyMs);
    await untilListening(site);
    return new Lab(site, await site.watchEffects());
  }

  /** Sends a request, and makes it a part of the setup if it is accepted. */
  async keep(request: PlanOperation): Promise<{ answer: Answer; effects: Effect[] }> {
    const { answer, effects } = await this.prepare(request);
    if (answer.isAccepted) this.setup.push(request);
    else if (!(await this.effects.undo(effects))) this.spoil();
    return { answer, effects };
  }

  /** The names under which a request of the setup has logged in. */
  accountOf({ id }: PlanOperation): unknown {
    return fieldsOf(this.outputs.get(id))["account"];
  }

  /** What the system stores by itself during this time. It stays. */
  async idle(ms: number): Promise<Effect[]> {
    await this.site.driver.wait(ms);
    return this.effects.take();
  }

  /** Programs remember something that their stored state no longer has. They restart before the next trial. */
  spoil(): void {
    this.isSpoilt = true;
  }

  /** Brings the system to the state after the setup and these requests. Trials return to it. */
  async enter(before: readonly PlanOperation[]): Promise<void> {
    const isThere =
      before.length === this.before.length && before.every((each, at) => each === this.before[at]);
    if (!isThere) {
      if (!this.isSpoilt && !(await this.effects.undo(this.effectsOfBefore))) this.spoil();
      for (const request of this.before) this.firstResults.delete(request);
      this.before = before;
    }
    if (this.isSpoilt) await this.restart();
    else if (isThere && this.hasSeparateIds) return;
    if (!this.hasSeparateIds) await this.effects.separateIds();
    this.hasSeparateIds = true;
    this.effectsOfBefore = [];
    for (const request of before) this.effectsOfBefore.push(...(await this.prepare(request)).effects);
    if (before.length > 0) this.effectsOfBefore.push(...(await this.idle(this.setupSettleMs)));
    const prepared = [...this.setup, ...before];
    this.aliases = aliasesBetween(
      prepared.map((request) => this.results.get(request)),
      prepared.map((request) => this.firstResults.get(request)),
    );
  }

  /** Values that differ after a restart, such as the UUIDs of the setup, are reported as they were at first. */
  async observe(trial: Trial): Promise<Observation> {
    const { site } = this;
    await this.enter(this.before);
    const [first] = trial.reads;
    if (trial.warmsUp === true && first !== undefined) {
      const machines = [0, Number(trial.isApart === true)];
      await this.answersTo(
        machines.map((machine) => this.send(first, "reader", machine)),
        0,
      );
    }
    const [fromUs, endingCount] = [site.nowUs(), site.endings().length];
    const { open, isAsOrdered } = await this.start(trial);
    const answers = await this.answersTo(open, trial.settleMs);
    const calls = this.callsOf(open, fromUs);
    const ending = site.endings()[endingCount];
    const isBroken =
      ending !== undefined || answers.some((answer) => answer !== undefined && hasHung(answer));
    const effects = await this.effects.take();
    const reads: Answer[] = [];
    for (const read of isBroken ? [] : trial.reads) reads.push(await this.ask(read, "reader"));
    const ofReads = reads.length === 0 ? [] : await this.effects.take();
    if (isBroken || !(await this.effects.undo([...effects, ...ofReads]))) this.spoil();
    const { aliases } = this;
    const known = (answer: Answer): Answer =>
      aliases.size === 0
        ? answer
        : { ...answer, input: renamed(answer.input, aliases), body: renamed(answer.body, aliases) };
    return {
      order: trial.order,
      answers: answers.map((answer) => answer && known(answer)),
      effects:
        aliases.size === 0 ? effects : effects.map((each) => ({ ...each, row: renamed(each.row, aliases) })),
      reads: reads.map(known),
      calls,
      aliases,
      crash: ending === undefined ? null : `${ending.machine} ended ${ending.how}: ${ending.lastWords}`,
      isAsOrdered: isAsOrdered(),
    };
  }

  private async start({ requests, order, isApart, settleMs, endsAtRefusal }: Trial) {
    const open: (Open | undefined)[] = requests.map(() => undefined);
    const send = (index: number): Open =>
      (open[index] = this.send(
        requests[index] as PlanOperation,
        index === 0 ? "A" : "B",
        isApart === true ? index : 0,
      ));
    let isAsOrdered = true;
    const hold = ({ operation }: Open, { kind, nth, holdMs }: HoldPoint, meanwhile?: () => void): void => {
      let count = 0;
      isAsOrdered = false;
      this.site.calls.onAnswer((call, holdUntil) => {
        if (call.activity !== operation || call.request.kind !== kind || count++ !== nth) return;
        isAsOrdered = true;
        holdUntil(this.site.nowUs() + Math.round(holdMs * 1000));
        meanwhile?.();
      });
    };
    if (order.kind === "sequence") {
      for (const [at, index] of order.requests.entries()) {
        const sent = send(index);
        if (at === order.requests.length - 1) break;
        const [answer] = await this.answersTo([sent], settleMs);
        if (endsAtRefusal === true && answer?.isAccepted !== true) break;
      }
    } else if (order.kind === "burst") {
      const [request] = requests as [PlanOperation];
      open.splice(0, 2, ...Array.from({ length: order.count }, () => this.send(request, "A", 0)));
    } else if (order.kind === "delay") hold(send(0), order.at);
    else if (typeof order.at === "number") {
      send(order.first);
      if (order.at > 0) await this.site.driver.wait(order.at);
      send(1 - order.first);
    } else {
      const first = send(order.first);
      hold(first, order.at, () => send(1 - order.first));
      await this.until(() => first.sent.ended !== null);
    }
    return { open, isAsOrdered: () => isAsOrdered };
  }

  private send(request: PlanOperation, client: string, machine: number): Open {
    const { driver, machines } = this.site;
    const operation = `${client}#${++this.operationCount}`;
    const input = withReferencesResolved(request.input ?? null, this.outputs);
    const sent = driver.send(
      { ...request, id: operation, client, input },
      machines[machine % machines.length] as string,
    );
    return { request, operation, input, callUs: this.site.nowUs(), sent };
  }

  /** Waits until they are answered, and until the work that they have caused has ended. */
  private async answersTo(
    open: readonly (Open | undefined)[],
    settleMs: number,
  ): Promise<(Answer | undefined)[]> {
    const { site } = this;
    await this.until(() => open.every((each) => each?.sent.ended !== null));
    site.calls.onAnswer(null);
    const fromUs = Math.min(site.nowUs(), ...open.map((each) => each?.callUs ?? Infinity));
    const limitUs = site.nowUs() + QUIET_MS_MAX * 1000;
    const isQuiet = (): boolean =>
      this.callsOf(open, fromUs).every(
        ({ end }) => (end?.at.timeUs ?? Infinity) <= site.nowUs() - QUIET_MS * 1000,
      );
    await this.until(() => site.nowUs() >= limitUs || isQuiet());
    if (settleMs > 0) await site.driver.wait(settleMs);
    return open.map((each) => each && answerOf(each));
  }

  private async until(isDone: () => boolean): Promise<void> {
    for (let waitedMs = 0; !isDone();) {
      const stepMs = Math.max(QUIET_MS, Math.round(waitedMs / 4));
      await this.site.driver.wait(stepMs);
      waitedMs += stepMs;
    }
  }

  private callsOf(open: readonly (Open | undefined)[], fromUs: number): LiveCall[] {
    const operations = new Set(open.map((each) => each?.operation));
    const { all } = this.site.calls;
    const first = all.findLastIndex(({ sentAt }) => sentAt.timeUs < fromUs) + 1;
    return all.slice(first).filter(({ activity }) => operations.has(activity));
  }

  private async ask(request: PlanOperation, client: string): Promise<Answer> {
    return (await this.answersTo([this.send(request, client, 0)], 0))[0] as Answer;
  }

  /** A request whose effects stay, and whose output others may refer to. */
  private async prepare(request: PlanOperation): Promise<{ answer: Answer; effects: Effect[] }> {
    let answer = await this.ask(request, "setup");
    // Only what has worked before is waited for.
    const limitUs = this.firstResults.has(request) ? this.site.nowUs() + STARTUP_MS * 1000 : 0;
    while (
      typeof answer.body === "string" &&
      STILL_STARTING.test(answer.body) &&
      this.site.nowUs() < limitUs
    ) {
      await this.site.driver.wait(1000);
      answer = await this.ask(request, "setup");
    }
    const effects = await this.effects.take();
    const result = [answer.output, effects.map(({ table, row }) => ({ table, row }))];
    this.outputs.set(request.id, answer.output);
    this.results.set(request, result);
    if (answer.isAccepted && !this.firstResults.has(request)) this.firstResults.set(request, result);
    return { answer, effects };
  }

  private async restart(): Promise<void> {
    await this.effects.reboot();
    await untilListening(this.site);
    await this.effects.take();
    [this.isSpoilt, this.hasSeparateIds] = [false, false];
    for (const request of this.setup) await this.prepare(request);
    await this.idle(this.setupSettleMs);
  }
}

async function untilListening(site: Site): Promise<void> {
  for (let waitedMs = 0; !site.isListening(); waitedMs += 50) {
    if (waitedMs >= STARTUP_MS) throw new LabError(`${site.machines[0]} did not start listening`);
    await site.driver.wait(50);
  }
  await site.driver.wait(WARM_UP_MS);
}

function answerOf({ request, operation, input, callUs, sent }: Open): Answer {
  const { answer, atUs } = sent.ended as NonNullable<Sent["ended"]>;
  const { result, output = null, error } = answer;
  const fields = fieldsOf(output);
  const isResponse = typeof fields["status"] === "number";
  const status =
    result === "ok"
      ? isResponse
        ? Number(fields["status"])
        : 200
      : Number(/^HTTP (\d+)/.exec(error ?? "")?.[1] ?? 0);
  const body = result === "ok" ? (isResponse && "body" in fields ? (fields["body"] as Data) : output) : error;
  const isAccepted = status >= 200 && status < 400 && !isErrorBody(body);
  return { request, operation, input, status, isAccepted, output, body, tookMs: (atUs - callUs) / 1000 };
}
