/**
 * One user of the service, with cookies and tokens for each of its accounts. Requests go only to simulated
 * machines.
 */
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
import { filled, type Input, isSource, isToken, linksOf, type Slot, type Template } from "./template.ts";
import { noteVersions, type Versions, withNewestVersions } from "./versions.ts";

/** Facts about the service that all runs share. */
export interface Service {
  readonly machines: readonly [string, ...string[]];
  readonly port: number;
  /** Returns an environment variable's value, or undefined if it is not set. */
  readonly variable: (name: string) => string | undefined;
  /** Request templates by name, in an order in which they succeed. */
  readonly templates: ReadonlyMap<string, Template>;
}

export interface Caller {
  readonly id: string;
  readonly machine: string;
  /** Returns the abort signal for each request. */
  readonly signal: () => AbortSignal;
}

export interface Sent {
  readonly template: Template;
  readonly operation: string;
  readonly input: Input;
  readonly request: HttpRequest;
  readonly reply: Reply;
  /** The rejection, such as `HTTP 404 no such note`, or undefined if the request was accepted. */
  readonly refusal: string | undefined;
}

interface Session {
  readonly cookies: CookieJar;
  readonly tokens: Map<string, unknown>;
}

/** The user's state, which survives a crash of the client machine. */
export class UserState {
  /**
   * `generation` identifies the current account, and `attempts` counts how often a sign-up was retried with a
   * new name.
   */
  generation = 0;
  attempts = 0;
  sessions = new Map<string, Session>();
  /** The accepted sign-in requests, by name. */
  signedIn = new Map<string, Sent>();
  /** The headers that the user-supplied `login` function returned. */
  headers: Readonly<Record<string, string>> = {};
  isSignedIn = false;
  readonly versions: Versions = new Map();
}

export const isFailure = ({ reply: { status } }: Sent): boolean => status === 0 || status >= 500;
export const isUnauthorized = ({ reply: { status, redirect = "" }, refusal }: Sent): boolean =>
  refusal !== undefined && (status === 401 || LOGIN_PAGE.test(redirect));

/**
 * Flags a response in the operation's output if it has a success status but differs from the recorded
 * response.
 */
export const unexpectedIn = ({ template, reply, refusal }: Sent): { readonly unexpected?: string } =>
  refusal !== undefined && reply.status < 400 && differenceOf(template.step, reply) !== undefined
    ? { unexpected: refusal }
    : {};

const RESPONSE_LENGTH_MAX = 300;
const [MAIL_WAIT_MS, MAIL_POLL_MS] = [5000, 50];

export class User {
  readonly service: Service;
  readonly client: Client;
  readonly state: UserState;
  /** Whether the `login` function read its `user` argument, and so can log in different users. */
  hasOwnLogin = false;
  private readonly number: number;
  private readonly login: OpenapiSettings["login"];
  private signingIn: Promise<Sent | undefined> | undefined;

  constructor(service: Service, client: Client, number = 1, state = new UserState()) {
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

  /** Starts a new session. On failure, keeps the old session and returns the failed request. */
  signIn(caller: Caller): Promise<Sent | undefined> {
    return (this.signingIn ??= this.signInAnew(caller).finally(() => (this.signingIn = undefined)));
  }

  private async signInAnew(caller: Caller): Promise<Sent | undefined> {
    const { state } = this;
    // Sign in on a separate `User`, so that other operations can keep using the old session meanwhile.
    const attempt = async (generation: number): Promise<Sent | undefined> => {
      const signedIn = generation === state.generation ? state.signedIn : new Map<string, Sent>();
      const nextState = Object.assign(new UserState(), { generation, signedIn, versions: state.versions });
      const next = new User(this.service, this.client, this.number, nextState);
      await next.callLogin(caller);
      this.hasOwnLogin = next.hasOwnLogin;
      for (const template of this.signInSteps) {
        if (template.isSetup === true && signedIn.has(template.step.name)) continue;
        const sent = await next.sendToSignIn(template, caller);
        // A 500 does not mean that the service is down: some services return it when a name is taken.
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
    // Retry with a new name, since the account may already exist if the response to its sign-up was lost.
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

  /** Looks up a value from a sign-in response, such as the user's id. */
  readonly linked = (link: Link) =>
    locate(this.state.signedIn.get(link.step)?.reply.parts ?? {}, link)?.value;

  /**
   * Whether signing in can continue after this request is rejected. A repeated sign-up may fail harmlessly if
   * a login follows.
   */
  private canDoWithout(template: Template): boolean {
    const { step, isRead } = template;
    // A rejection is harmless if the request succeeded in an earlier sign-in: what it created, such as an API
    // key, still exists.
    if (this.state.signedIn.has(step.name) && !this.isLogin(template) && !namesNewAccount(template))
      return true;
    const all = this.signInSteps;
    const later = all.slice(all.findIndex((each) => each.step.name === step.name) + 1);
    return (
      (isRead || template.isSetup === true || later.some((each) => this.isLogin(each))) &&
      (this.state.signedIn.has(step.name) || !isSource(step, this.service.templates))
    );
  }

  /** A sign-in request with the account's name or password is a login, unless it is the account's sign-up. */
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

  /** Sends a request. If `keepsSession` is false, cookies and tokens in the response are ignored. */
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
      // Ignore cookies from an anonymous visitor's writes, so that the visitor stays signed out after a
      // sign-up.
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

  /**
   * Waits for the request's email, which a queue may send late. Prefers emails to an address that the request
   * contains.
   */
  private async withMail(reply: Reply, request: HttpRequest, earlier: ReadonlySet<Mail>): Promise<Reply> {
    const text = JSON.stringify([request.query, request.body]).toLowerCase();
    const fresh = (): Mail[] => this.client.mails().filter((mail) => !earlier.has(mail));
    for (let waitedMs = 0; fresh().length === 0 && waitedMs < MAIL_WAIT_MS; waitedMs += MAIL_POLL_MS)
      await this.client.sleep(MAIL_POLL_MS);
    const own = fresh().filter(({ to }) => to.some((address) => text.includes(address.toLowerCase())));
    const values = (own.length > 0 ? own : fresh()).map(valuesInMail);
    // Use `Object.assign`, because spreading would evaluate the lazy `embedded` getter.
    Object.assign(reply.parts, { mail: Object.assign({}, ...values) as object });
    return reply;
  }

  private refusalOf(template: Template, reply: Reply): string | undefined {
    const { step, isRead } = template;
    const { status, redirect, parts } = reply;
    function bodyText(): string {
      const text = typeof parts.body === "string" ? parts.body : JSON.stringify(parts.body ?? "");
      return shortened(text.replaceAll(/\s+/g, " "), RESPONSE_LENGTH_MAX);
    }
    if (status === 0) return `no answer (${bodyText()})`;
    if (isRefusal(reply))
      return status === step.status && !redirect
        ? undefined
        : `HTTP ${status} ${reply.error ?? bodyText()}`.trim();
    // These requests may redirect to the login page without having failed, as a sign-up often does.
    const mayGoToLogin =
      step.account === VISITOR ||
      template.leadsToSession === true ||
      (step.isSignIn && !this.isLogin(template));
    if ([301, 307, 308].includes(status) || (LOGIN_PAGE.test(redirect ?? "") && !mayGoToLogin))
      return `HTTP ${status} to ${redirect}`;
    const isFormAgain =
      !isRead && status === 200 && parts.html !== undefined && (step.status === 302 || step.status === 303);
    if (isFormAgain) return `HTTP 200 in place of a redirect: ${bodyText()}`;
    const recorded = differenceOf(step, reply);
    return (
      recorded &&
      `HTTP ${status} (recorded: ${recorded}) ${redirect === undefined ? bodyText() : `to ${redirect}`}`
    );
  }

  private originOf(machine: string): string {
    return new URL(`http://${machine}:${this.service.port}`).origin;
  }

  private sessionOf(account: string): Session {
    const { sessions } = this.state;
    return memoized(sessions, account, () => ({ cookies: new Map(), tokens: new Map() }));
  }

  /**
   * Returns the key under which a token is stored. Tokens in bodies are kept per route, since only that route
   * renews them.
   */
  private tokenKey({ step, path }: Link, { name }: Place): string {
    const source = this.service.templates.get(step);
    const owner = source?.step.isSignIn === false ? source.label : name;
    return `${path[0] === "body" ? owner : ""} ${path.join(".")}`;
  }

  /**
   * Whether a sign-in request returns an unrelated token, such as an invitation, in the same field as the
   * login token.
   */
  private givesOtherToken(step: RecordedStep, { path }: Link, { name }: Place): boolean {
    const uses = [...this.service.templates.values()]
      .flatMap(linksOf)
      .filter(({ content }) => content.step === step.name && content.path.join() === path.join());
    return uses.length > 0 && uses.every(({ place }) => place.name !== name);
  }

  /** Extracts the tokens that a new template needs from the responses that arrived before it was added. */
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

  /** Returns an account's generated email, name, phone or password, such as `tester1x0@example.com`. */
  identity(field: string, account = MAIN_ACCOUNT): string {
    const { generation } = this.state;
    const name = `tester${this.number}${account === MAIN_ACCOUNT ? "" : account}x${generation}`;
    if (field === "phone")
      return `+1202${this.number}${account.length % 10}${String(generation % 100_000).padStart(5, "0")}`;
    if (field === "password") return MADE_UP_PASSWORD;
    return field === "email" ? `${name}@example.com` : name;
  }

  private ownValue({ content, place }: Slot, step: RecordedStep, caller: Caller): unknown {
    const { variable } = this.service;
    if (content.kind === "user") return this.identity(content.field, content.account ?? step.account);
    if (content.kind === "origin") return this.originOf(caller.machine);
    if (content.kind === "recorded") {
      givenSecrets.add(String(content.value));
      return content.value;
    }
    // Use the constant itself, since plans saved by older versions have no input value for some constants.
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
    // Fall back to cookies of any path, since the page that read the cookie may have had a different path
    // than this request.
    const cookieIn = (jar: CookieJar): string =>
      [...cookiesFor(jar, step.path), ...cookiesFor(jar)].find((each) => each.name === name)?.value ?? "";
    const values = sessions.map(({ cookies, tokens }) =>
      part === "cookie" ? unescape(cookieIn(cookies)) : tokens.get(this.tokenKey(content, place)),
    );
    return values.find(Boolean) ?? this.linked(content) ?? "";
  }
}

/** Returns the account that the request creates, or else the account that sends it. */
export const namedAccountOf = ({ step, slots }: Template): string =>
  slots.flatMap(({ content }) => (content.kind === "user" ? (content.account ?? []) : []))[0] ?? step.account;

/** Whether the request is a sign-up, or the login that follows a sign-up. */
export const namesNewAccount = ({ step, slots, isSetup }: Template): boolean =>
  step.isSignIn && isSetup !== true && slots.some(({ content }) => content.kind === "user");
