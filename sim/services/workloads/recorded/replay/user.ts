/** One user of the service, with the cookies and tokens of each of its accounts. Requests go only to simulated machines. */
import { unescape } from "node:querystring";
import { memoized } from "../../../../engine/kernel/collections.ts";
import { givenSecrets } from "../../../../engine/text/secrets.ts";
import { shortened } from "../../../../engine/text/shortened.ts";
import { cookieHeader, type CookieJar, cookiesFor, headersFor, keepCookies } from "../../cookies.ts";
import { credentialsOf } from "../../credentials.ts";
import type { OpenapiSettings } from "../../declarations.ts";
import type { Client } from "../../generated-workload.ts";
import { errorText } from "../../openapi/exchange.ts";
import { LOGIN_PAGE } from "../../request-names.ts";
import { sendRequest } from "../../send-request.ts";
import type { HttpRequest, Place } from "../http-request.ts";
import { valuesInMail } from "../mail-values.ts";
import type { Mail } from "../../../backends/store-access.ts";
import { isRefusal, type Reply, replyOf } from "../response-parts.ts";
import { differenceOf } from "../script/expected-answer.ts";
import { type Link, MAIN_ACCOUNT, type RecordedStep, VISITOR } from "../script/script.ts";
import { PASSWORD } from "../script/stand-ins.ts";
import { encoded } from "./encode-request.ts";
import { inputOf, locate, MADE_UP_PASSWORD } from "./inputs.ts";
import { filled, type Input, isToken, linksOf, type Slot, type Template } from "./template.ts";
import { noteVersions, type Versions, withNewestVersions } from "./versions.ts";

/** What all runs share. */
export interface Service {
  readonly machines: readonly [string, ...string[]];
  readonly port: number;
  /** Undefined if it is not set. */
  readonly variable: (name: string) => string | undefined;
  /** By the names of their steps, in an order in which they work. */
  readonly templates: ReadonlyMap<string, Template>;
}

export interface Caller {
  /** Of the operation. */
  readonly id: string;
  readonly machine: string;
  /** For each request. */
  readonly signal: () => AbortSignal;
}

export interface Sent {
  readonly template: Template;
  readonly operation: string;
  readonly input: Input;
  readonly request: HttpRequest;
  readonly reply: Reply;
  /** Such as `HTTP 404 no such note`. Undefined if it was accepted. */
  readonly refusal: string | undefined;
}

interface Session {
  readonly cookies: CookieJar;
  readonly tokens: Map<string, unknown>;
}

/** It outlasts a crash of the clients' machine. */
export interface UserState {
  /** Tells its account from those that were given up, and how many names were tried. */
  generation: number;
  attempts: number;
  sessions: Map<string, Session>;
  /** The requests of the sign-in, by the names of their steps. */
  signedIn: Map<string, Sent>;
  /** What the function `login` has returned. */
  headers: Readonly<Record<string, string>>;
  isSignedIn: boolean;
  readonly versions: Versions;
}

export const newUserState = (): UserState => ({
  generation: 0,
  attempts: 0,
  sessions: new Map(),
  signedIn: new Map(),
  headers: {},
  isSignedIn: false,
  versions: new Map(),
});

export const isFailure = ({ reply: { status } }: Sent): boolean => status === 0 || status >= 500;
export const isUnauthorized = ({ reply: { status, redirect = "" }, refusal }: Sent): boolean =>
  refusal !== undefined && (status === 401 || LOGIN_PAGE.test(redirect));

/** For the output of an operation. On the wire, such an answer looks like a success. */
export const unexpectedIn = ({ template, reply, refusal }: Sent): { readonly unexpected?: string } =>
  refusal !== undefined && reply.status < 400 && differenceOf(template.step, reply) !== undefined
    ? { unexpected: refusal }
    : {};

const ANSWER_LENGTH_MAX = 300;
const [MAIL_WAIT_MS, MAIL_POLL_MS] = [5000, 50];

export class User {
  readonly service: Service;
  readonly client: Client;
  readonly state: UserState;
  /** Whether the function `login` has asked which user it is for. */
  hasOwnLogin = false;
  private readonly number: number;
  private readonly login: OpenapiSettings["login"];
  private signingIn: Promise<Sent | undefined> | undefined;

  constructor(service: Service, client: Client, number = 1, state = newUserState()) {
    [this.service, this.client, this.number, this.state] = [service, client, number, state];
    this.login = (client.declared as { readonly $recorded: OpenapiSettings }).$recorded.login;
  }

  readonly stepOf = (name: string): RecordedStep | undefined => this.service.templates.get(name)?.step;

  get signInSteps(): Template[] {
    return [...this.service.templates.values()].filter(({ step }) => step.isSignIn);
  }

  /** False if the recording only signs up, so that a new session needs a new account. */
  get canLogIn(): boolean {
    const writes = this.signInSteps.filter((each) => !each.isRead && namedAccountOf(each) === MAIN_ACCOUNT);
    return !writes.some(namesNewAccount) || writes.some((each) => this.isLogin(each));
  }

  /** Begins a new session. If that fails, the old one stays. @returns the request that has failed */
  signIn(caller: Caller): Promise<Sent | undefined> {
    return (this.signingIn ??= this.signInAnew(caller).finally(() => (this.signingIn = undefined)));
  }

  private async signInAnew(caller: Caller): Promise<Sent | undefined> {
    const { state } = this;
    // Other operations go on with the old session meanwhile.
    const attempt = async (generation: number): Promise<Sent | undefined> => {
      const signedIn = generation === state.generation ? state.signedIn : new Map<string, Sent>();
      const next = new User(this.service, this.client, this.number, {
        ...newUserState(),
        generation,
        signedIn,
        versions: state.versions,
      });
      await next.callLogin(caller);
      this.hasOwnLogin = next.hasOwnLogin;
      for (const template of this.signInSteps) {
        if (template.isSetup === true && signedIn.has(template.step.name)) continue;
        const sent = await next.sendToSignIn(template, caller);
        // Some services answer 500 to a name that is taken.
        const isDown = isFailure(sent) && sent.reply.status !== 500;
        if (sent.refusal !== undefined && (isDown || !next.canDoWithout(template))) return sent;
      }
      Object.assign(state, next.state, { isSignedIn: true, attempts: state.attempts });
      return undefined;
    };
    const refused = await attempt(state.generation);
    if (
      refused === undefined ||
      !namesNewAccount(refused.template) ||
      (isFailure(refused) && this.isLogin(refused.template))
    )
      return refused;
    // The account may exist, though the answer to its sign-up was lost.
    return attempt(++state.attempts);
  }

  async callLogin({ machine, signal }: Caller): Promise<void> {
    if (this.login === undefined) return;
    const asked = (): number => {
      this.hasOwnLogin = true;
      return this.number;
    };
    this.state.headers = await credentialsOf(this.login, {
      url: this.originOf(machine),
      signal: signal(),
      fetch: this.client.fetch,
      get user() {
        return asked();
      },
    });
  }

  async sendToSignIn(template: Template, caller: Caller): Promise<Sent> {
    const { generation, signedIn } = this.state;
    const seed = `user ${this.number} ${generation}`;
    const sent = await this.send(
      template,
      inputOf(template, { seed, stepOf: this.stepOf, linked: this.linked }),
      caller,
    );
    if (sent.refusal === undefined) signedIn.set(template.step.name, sent);
    return sent;
  }

  /** The value of a link to the sign-in, such as the user's id. */
  readonly linked = (link: Link) =>
    locate(this.state.signedIn.get(link.step)?.reply.parts ?? {}, link)?.value;

  /** A sign-up is refused the second time. That does no harm if a login follows. */
  private canDoWithout(template: Template): boolean {
    const { step, isRead } = template;
    // What else it has created, such as a key of the API, is still there.
    if (this.state.signedIn.has(step.name) && !this.isLogin(template) && !namesNewAccount(template))
      return true;
    const all = this.signInSteps;
    const later = all.slice(all.findIndex((each) => each.step.name === step.name) + 1);
    const isLinked = [...this.service.templates.values()].some((each) =>
      linksOf(each).some(({ content }) => content.step === step.name),
    );
    return (
      (isRead || template.isSetup === true || later.some((each) => this.isLogin(each))) &&
      (this.state.signedIn.has(step.name) || !isLinked)
    );
  }

  /** Of an account's requests with its name or password, the first signs up, unless the account existed before. */
  private isLogin(template: Template): boolean {
    const { step, slots, isSetup, setupWrite } = template;
    if (!step.isSignIn || isSetup === true || setupWrite !== undefined) return false;
    const signUp = this.signInSteps.find(
      (each) => namedAccountOf(each) === namedAccountOf(template) && namesNewAccount(each),
    );
    const namesAccount = slots.some(
      ({ place, content }) => content.kind === "user" || PASSWORD.test(place.name),
    );
    return namesAccount && signUp?.step.name !== step.name;
  }

  /** Without `keepsSession` it leaves cookies and tokens as they are, whatever the response sets */
  async send(
    template: Template,
    input: Input,
    caller: Caller,
    { keepsSession = true, awaitsMail = true } = {},
  ): Promise<Sent> {
    const { step } = template;
    const session = this.sessionOf(step.account);
    const fill = (values: Input): HttpRequest =>
      filled(template, values, (slot) =>
        slot.key in values ? values[slot.key] : this.ownValue(slot, step, caller),
      );
    const planned = fill(input);
    const current = withNewestVersions(this.state.versions, template, input, planned);
    const request = current === input ? planned : fill(current);
    const { target, headers, body } = encoded(request);
    const given = step.account === VISITOR ? {} : headersFor(this.state.headers, target);
    const cookie = [headers["cookie"], given["cookie"], cookieHeader(session.cookies, target)]
      .filter(Boolean)
      .join("; ");
    const earlier = awaitsMail && step.sendsMail === true ? new Set(this.client.mails()) : null;
    let reply: Reply;
    try {
      const response = await sendRequest(
        { url: this.originOf(caller.machine), fetch: this.client.fetch, signal: caller.signal() },
        {
          method: request.method,
          target,
          headers: { ...headers, ...given, ...(cookie && { cookie }) },
          body,
        },
      );
      reply = replyOf(request, { ...response, headers: [...response.headers] });
      if (earlier !== null && !isRefusal(reply)) reply = await this.withMail(reply, request, earlier);
      // A visitor who signs up stays a visitor.
      if (keepsSession && (step.account !== VISITOR || template.isRead)) {
        keepCookies(session.cookies, response.headers, target);
        this.noteTokens(template, reply, this.service.templates.values());
        if (!isRefusal(reply))
          noteVersions(this.state.versions, this.service.templates.values(), request, reply.parts);
      }
    } catch (error) {
      reply = { status: 0, parts: { body: errorText(error) } };
    }
    return {
      template,
      operation: caller.id,
      input,
      request,
      reply,
      refusal: this.refusalOf(template, reply),
    };
  }

  /** A queue may send it after the response. Other requests cause mails too, so one to an address of the request comes first. */
  private async withMail(reply: Reply, request: HttpRequest, earlier: ReadonlySet<Mail>): Promise<Reply> {
    const text = JSON.stringify([request.query, request.body]).toLowerCase();
    const fresh = (): Mail[] => this.client.mails().filter((mail) => !earlier.has(mail));
    for (let waitedMs = 0; fresh().length === 0 && waitedMs < MAIL_WAIT_MS; waitedMs += MAIL_POLL_MS)
      await this.client.sleep(MAIL_POLL_MS);
    const own = fresh().filter(({ to }) => to.some((address) => text.includes(address.toLowerCase())));
    const values = (own.length > 0 ? own : fresh()).map(valuesInMail);
    // Object.assign keeps the getter of the parts lazy.
    Object.assign(reply.parts, { mail: Object.assign({}, ...values) as object });
    return reply;
  }

  private refusalOf(template: Template, reply: Reply): string | undefined {
    const { step, isRead } = template;
    const { status, redirect, parts } = reply;
    const answer = (): string =>
      shortened(
        (typeof parts.body === "string" ? parts.body : JSON.stringify(parts.body ?? "")).replaceAll(
          /\s+/g,
          " ",
        ),
        ANSWER_LENGTH_MAX,
      );
    if (status === 0) return `no answer (${answer()})`;
    if (isRefusal(reply))
      return status === step.status && !redirect
        ? undefined
        : `HTTP ${status} ${reply.error ?? answer()}`.trim();
    // A new user is often sent to the login.
    const mayGoToLogin =
      step.account === VISITOR ||
      template.leadsToSession === true ||
      (step.isSignIn && !this.isLogin(template));
    if ([301, 307, 308].includes(status) || (LOGIN_PAGE.test(redirect ?? "") && !mayGoToLogin))
      return `HTTP ${status} to ${redirect}`;
    const isFormAgain =
      !isRead && status === 200 && parts.html !== undefined && (step.status === 302 || step.status === 303);
    if (isFormAgain) return `HTTP 200 in place of a redirect: ${answer()}`;
    const recorded = differenceOf(step, reply);
    return (
      recorded &&
      `HTTP ${status} (recorded: ${recorded}) ${redirect === undefined ? answer() : `to ${redirect}`}`
    );
  }

  private originOf(machine: string): string {
    return new URL(`http://${machine}:${this.service.port}`).origin;
  }

  private sessionOf(account: string): Session {
    const { sessions } = this.state;
    return memoized(sessions, account, () => ({ cookies: new Map(), tokens: new Map() }));
  }

  /** Any page or header may renew a token. One in a body is renewed only by the same request, or by the sign-in. */
  private tokenKey({ step, path }: Link, { name }: Place): string {
    const source = this.service.templates.get(step);
    const owner = source?.step.isSignIn === false ? source.label : name;
    return `${path[0] === "body" ? owner : ""} ${path.join(".")}`;
  }

  /** A step of the sign-in may answer with a token for something else, such as an invitation, in the same field as the login. */
  private givesOtherToken(step: RecordedStep, { path }: Link, { name }: Place): boolean {
    const uses = [...this.service.templates.values()]
      .flatMap(linksOf)
      .filter(({ content }) => content.step === step.name && content.path.join() === path.join());
    return uses.length > 0 && uses.every(({ place }) => place.name !== name);
  }

  /** A link that is found later takes its token from responses that have come already. */
  catchUp(template: Template, earlier: readonly Sent[]): void {
    for (const sent of earlier) this.noteTokens(sent.template, sent.reply, [template]);
  }

  private noteTokens({ step, label, isRead }: Template, { parts }: Reply, users: Iterable<Template>): void {
    if (step.account === VISITOR && !isRead) return;
    const { tokens } = this.sessionOf(step.account);
    for (const template of users) {
      for (const slot of linksOf(template)) {
        const source = this.service.templates.get(slot.content.step);
        const mayRenew =
          slot.content.path[0] !== "body" ||
          source?.label === label ||
          (step.isSignIn &&
            source?.step.isSignIn === true &&
            !this.givesOtherToken(step, slot.content, slot.place));
        const value =
          mayRenew && isToken(slot, source?.step) ? locate(parts, slot.content)?.value : undefined;
        if (value !== undefined) tokens.set(this.tokenKey(slot.content, slot.place), value);
      }
    }
  }

  /** Such as `tester1@example.com`. */
  identity(field: string, account = MAIN_ACCOUNT): string {
    const { generation } = this.state;
    const name = `tester${this.number}${account === MAIN_ACCOUNT ? "" : account}x${generation}`;
    if (field === "phone")
      return `+1202${this.number}${account.length % 10}${String(generation % 100_000).padStart(5, "0")}`;
    return field === "password" ? MADE_UP_PASSWORD : field === "email" ? `${name}@example.com` : name;
  }

  private ownValue({ content, place }: Slot, step: RecordedStep, caller: Caller): unknown {
    const { variable } = this.service;
    if (content.kind === "user") return this.identity(content.field, content.account ?? step.account);
    if (content.kind === "origin") return this.originOf(caller.machine);
    if (content.kind === "recorded") {
      givenSecrets.add(String(content.value));
      return content.value;
    }
    // A plan saved by an older version has no input for some constants.
    if (content.kind === "literal") return content.value;
    if (content.kind === "made-up") return MADE_UP_PASSWORD;
    if (content.kind === "env")
      return (
        (this.number === 2 ? variable(`${content.variable}_2`) : undefined) ??
        variable(content.variable) ??
        ""
      );
    if (content.kind !== "link") return "";
    const [part, name = ""] = content.path;
    const sessions = [step.account, this.stepOf(content.step)?.account ?? step.account].map((account) =>
      this.sessionOf(account),
    );
    // A page reads the cookie for its own path, which the request need not share.
    const cookieIn = (jar: CookieJar): string =>
      [...cookiesFor(jar, step.path), ...cookiesFor(jar)].find((each) => each.name === name)?.value ?? "";
    const values = sessions.map(({ cookies, tokens }) =>
      part === "cookie" ? unescape(cookieIn(cookies)) : tokens.get(this.tokenKey(content, place)),
    );
    return values.find(Boolean) ?? this.linked(content) ?? "";
  }
}

/** The account that it creates, or else the one that sends it. */
export const namedAccountOf = ({ step, slots }: Template): string =>
  slots.flatMap(({ content }) => (content.kind === "user" ? (content.account ?? []) : []))[0] ?? step.account;

/** A sign-up, or the login that follows one. */
export const namesNewAccount = ({ step, slots, isSetup }: Template): boolean =>
  step.isSignIn && isSetup !== true && slots.some(({ content }) => content.kind === "user");
