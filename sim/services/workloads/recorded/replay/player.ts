/**
 * Sends request templates as one user, creating the resources they need. Logs every request for the
 * end-of-run check.
 */
import { isUndecided } from "../../final-check.ts";
import { inputOf, locate } from "./inputs.ts";
import { inherited, isDeletion, lineageOf, needsOf, type Resource, shiftOf, sourcesOf } from "./sources.ts";
import type { Template } from "./template.ts";
import { type Caller, isUnauthorized, type Sent, type User } from "./user.ts";

export interface Played extends Sent, Resource {
  /**
   * Identifies the account that sent the request. It changes when the user has to sign up again under a new
   * name.
   */
  readonly generation: number;
  /**
   * Logical timestamps of the request's start and end. `end` is `Infinity` while the request may still take
   * effect.
   */
  readonly start: number;
  readonly end: number;
}

/** The request log, which survives a crash of the client machine. */
export interface Log {
  /** Requests in start order. A request that has no response yet has status 0. */
  readonly played: Played[];
  time: number;
}

export type Known = Map<string, Played>;

export class Player {
  readonly user: User;
  readonly log: Log;

  constructor(user: User, log: Log = { played: [], time: 0 }) {
    [this.user, this.log] = [user, log];
  }

  /**
   * Sends one request. `known` holds the earlier requests that supply its ids, by name. `seed` defaults to a
   * new one.
   */
  async play(
    template: Template,
    known: ReadonlyMap<string, Played>,
    caller: Caller,
    seed: string | number = `at ${this.log.time}`,
  ): Promise<Played> {
    const { user, log } = this;
    const sources = new Map(
      sourcesOf(template, user.service).flatMap(({ step: { name } }) =>
        known.has(name) ? [[name, known.get(name) as Played] as const] : [],
      ),
    );
    const input = inputOf(template, {
      seed,
      stepOf: user.stepOf,
      linked(link) {
        const source = sources.get(link.step);
        return source === undefined ? user.linked(link) : locate(source.parts, link, source.shift)?.value;
      },
    });
    const open: Played = {
      template,
      input,
      sources,
      operation: caller.id,
      generation: user.state.generation,
      start: log.time++,
      request: template.step,
      reply: { status: 0, parts: {} },
      refusal: "no answer",
      parts: {},
      shift: 0,
      end: Infinity,
    };
    const at = log.played.push(open) - 1;
    const sent = await user.send(template, input, caller);
    const { parts, status } = sent.reply;
    const accepted = log.played.filter(({ refusal }) => refusal === undefined);
    const shift = shiftOf(template, parts, accepted, user.service);
    return (log.played[at] = {
      ...open,
      ...sent,
      parts,
      shift,
      end: isUndecided(status) ? Infinity : log.time++,
    });
  }

  /**
   * Sends the request with newly created resources, falling back to existing ones if the service rejects the
   * creation.
   */
  async playAnew(template: Template, caller: Caller, known: Known = new Map()): Promise<Played> {
    const { service } = this.user;
    for (const source of [...sourcesOf(template, service), ...needsOf(template, service)]) {
      const { name } = source.step;
      if (known.has(name)) continue;
      const made = await this.playAnew(source, caller, known);
      const found = made.refusal === undefined ? made : this.living(source).at(-1);
      if (found !== undefined) known.set(name, found);
    }
    return this.play(template, known, caller);
  }

  /**
   * Sends one request in a randomized run. Like a browser, it first reloads any page or list that it takes
   * values from.
   */
  async perform(template: Template, caller: Caller, seed: number): Promise<Played> {
    const { user } = this;
    const known: Known = new Map();
    for (const source of sourcesOf(template, user.service).toReversed()) {
      const free = source.isRead
        ? []
        : this.living(source).filter((each) => ![...known.values()].includes(each));
      // Mostly pick the two oldest resources, to cause conflicts, and sometimes the newest, which is still
      // fresh. Leave the rest for the final check.
      const found =
        inherited(source, known, user.service) ??
        (seed % 4 === 3 ? free.at(-1) : free[seed % Math.min(2, free.length)]);
      const resource =
        found ??
        (source.isRead ? await this.perform(source, caller, seed) : await this.playAnew(source, caller));
      if (resource.refusal !== undefined) return resource;
      known.set(source.step.name, resource);
    }
    const { sessions } = user.state;
    const first = await this.play(template, known, caller, seed);
    if (!isUnauthorized(first) || template.isRefused === true) return first;
    if (sessions === user.state.sessions) await user.signIn(caller).catch(() => {});
    return sessions === user.state.sessions ? first : this.play(template, known, caller, seed);
  }

  /** Returns the latest accepted request with this name. */
  lastAccepted(name: string): Played | undefined {
    return this.log.played.findLast((each) => each.template.step.name === name && each.refusal === undefined);
  }

  /** Returns the resources of a kind that the current account has created and not deleted. */
  private living({ kind }: Template): Played[] {
    const accepted = this.log.played.filter(
      ({ refusal, generation }) => refusal === undefined && generation === this.user.state.generation,
    );
    const deleted = new Set(accepted.flatMap((each) => (isDeletion(each.template) ? subjectOf(each) : [])));
    return accepted.filter(
      (each) => each.template.kind === kind && !lineageOf(each).some((other) => deleted.has(other)),
    );
  }
}

/** Returns the write that created the resource which this request acts on. */
export const subjectOf = ({ sources }: Played): Played | undefined =>
  [...sources.values()].findLast(({ template }) => !template.isRead);
