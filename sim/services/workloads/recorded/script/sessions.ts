/** Tells who sent a recorded request by the cookies and tokens that the service issued to each user. */
import { leavesOf, textOf } from "../../openapi/json.ts";
import { type HttpRequest, isRead } from "../http-request.ts";
import type { RecordedExchange } from "./select-requests.ts";

export const TOKEN_LENGTH_MIN = 16;
/**
 * A test suite begins a session for each case. With an account for each, their repeated requests would crowd
 * out other routes.
 */
const ANONYMOUS_SESSIONS_MAX = 4;

const piecesOf = (header: unknown): string[] => textOf(header).split(/[ ;]|=(?=[^=;])/);

/** The cookies that a request carries, each as `name=value`. */
const cookiesOf = ({ headers }: HttpRequest): string[] => textOf(headers["cookie"]).split(/; */);

/** The parts of a request's headers that may be a token. */
export const tokensOf = (request: HttpRequest): string[] => [
  ...Object.values(request.headers).flatMap(piecesOf),
  ...cookiesOf(request),
];

/** The cookies that a response sets, in each form in which a request may carry them. */
const issuedCookies = ({ reply }: RecordedExchange): string[] =>
  Object.entries(reply?.parts.cookie ?? {}).flatMap(([name, value]) =>
    value === "" ? [] : formsOf(textOf(value)).map((form) => `${name}=${form}`),
  );

const formsOf = (value: string): string[] => [...new Set([value, encodeURIComponent(value)])];

const longValuesOf = (data: unknown): string[] =>
  leavesOf(data).flatMap(([, value]) =>
    String(value).length >= TOKEN_LENGTH_MIN ? formsOf(String(value)) : [],
  );

/** Remembers to whom each token was issued. */
export class Sessions<Owner> {
  /** In the order of issue. A value that several users were given identifies nobody. */
  private readonly owners = new Map<string, Owner | undefined>();
  /** The tokens that some request of the recording carries as its credential. */
  private readonly credentials: ReadonlySet<string>;

  constructor(exchanges: readonly RecordedExchange[]) {
    this.credentials = new Set(
      exchanges.flatMap(({ request }) => [
        ...["cookie", "authorization"].flatMap((name) => piecesOf(request.headers[name])),
        ...cookiesOf(request),
      ]),
    );
  }

  /**
   * The owner of the latest credential among the tokens, since a browser may keep a cookie of its previous
   * user. Other headers count only if there is no credential.
   */
  ownerOf(tokens: readonly string[]): Owner | undefined {
    const owned = tokens.filter((token) => this.owners.get(token) !== undefined);
    const sent = owned.filter((token) => this.credentials.has(token));
    const latest =
      sent.length > 1 ? [...this.owners.keys()].findLast((each) => sent.includes(each)) : sent[0];
    return this.owners.get(latest ?? owned.at(-1) ?? "");
  }

  /** Notes all that a response to a sign-in gives to its user. */
  signIn(exchange: RecordedExchange, owner: Owner): void {
    const { body, header, cookie } = exchange.reply?.parts ?? {};
    this.issue([...longValuesOf([body, header, cookie]), ...issuedCookies(exchange)], owner);
  }

  /** Notes the credentials with which any other response continues a user's session. */
  renew({ reply }: RecordedExchange, owner: Owner): void {
    const { body, header, cookie } = reply?.parts ?? {};
    const values = longValuesOf([body, header, cookie]);
    this.issue(
      values.filter((value) => this.credentials.has(value) && !this.owners.has(value)),
      owner,
    );
  }

  /** Whether the response issues a new credential that some request carries. */
  begins({ reply }: RecordedExchange): boolean {
    const values = longValuesOf([reply?.parts.body, reply?.parts.cookie]);
    return values.some((value) => this.credentials.has(value) && !this.owners.has(value));
  }

  /** Gives known tokens to another user, who has logged in without getting new ones. */
  handOver(tokens: readonly string[], owner: Owner): void {
    for (const token of tokens) if (this.owners.has(token)) this.owners.set(token, owner);
  }

  private issue(tokens: readonly string[], owner: Owner): void {
    for (const token of tokens) {
      const isShared = this.owners.has(token) && this.owners.get(token) !== owner;
      this.owners.delete(token);
      this.owners.set(token, isShared ? undefined : owner);
    }
  }
}

/**
 * Tells users apart in a recording that has no recognized sign-in. A session begins when a request without a
 * cookie is issued one that a later write carries.
 *
 * @returns for each exchange, the index of its session. Undefined unless one cookie begins several sessions
 */
export function anonymousSessions(exchanges: readonly RecordedExchange[]): number[] | undefined {
  const nameOf = (cookie: string): string => cookie.replace(/=.*/s, "");
  const ofWrites = new Set(exchanges.flatMap(({ request }) => (isRead(request) ? [] : cookiesOf(request))));
  const sessions = new Sessions<number>(exchanges);
  const begun = new Set<string>();
  const names: string[][] = [];
  let current = 0;
  const all = exchanges.map((exchange) => {
    const carried = sessions.ownerOf(cookiesOf(exchange.request));
    const issued = issuedCookies(exchange).filter((cookie) => ofWrites.has(cookie) && !begun.has(cookie));
    if (carried === undefined && issued.length > 0) current = names.push(issued.map(nameOf)) - 1;
    else current = carried ?? current;
    for (const cookie of issued) begun.add(cookie);
    if (carried !== undefined || issued.length > 0) sessions.signIn(exchange, current);
    return current;
  });
  if (names.length > ANONYMOUS_SESSIONS_MAX) return undefined;
  const isRepeated = (name: string): boolean => names.every((each) => each.includes(name));
  return names.length > 1 && names[0]?.some(isRepeated) === true ? all : undefined;
}
