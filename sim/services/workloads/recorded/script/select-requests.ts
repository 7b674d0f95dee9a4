/**
 * Filters a recording down to the requests to the service, dropping assets, CORS preflights and other hosts.
 */
import { counted } from "../../../../engine/check/wording.ts";
import { wallStartOf } from "../../../nodejs/time/wall-start.ts";
import { noteOf, WorkloadError } from "../../generated-workload.ts";
import type { RecordedRequest } from "../formats/recorded-request.ts";
import { type HttpRequest, isRead, labelOf } from "../http-request.ts";
import { type Reply, replyOf } from "../response-parts.ts";
import { decoded, type Decoded, unbatched } from "./decode-request.ts";
import { fieldsOfForm } from "./missing-bodies.ts";
import { isOnSocket } from "../../sockets/methods.ts";

export interface RecordedExchange {
  /** The request, with all of its recorded headers. */
  readonly request: HttpRequest;
  readonly reply: Reply | undefined;
  /** The zero-based number of the recording session that captured this request. */
  readonly session?: number | undefined;
  /** Whether the service rejected the request. Later requests take no values from a rejected one. */
  readonly isRejected?: boolean;
}

export interface Selection {
  readonly host: string;
  readonly exchanges: readonly RecordedExchange[];
  readonly notes: readonly string[];
}

interface Host {
  readonly kept: (Decoded & Pick<RecordedExchange, "session">)[];
  readonly counts: Map<string, number>;
  score: number;
  textLength: number;
}

const ASSET_TYPE =
  /^(?:image|font|stylesheet|script|media|manifest|texttrack|websocket|eventsource|preflight|cspviolationreport)$/;
const ASSET_MEDIA =
  /^(?:image|font|audio|video)\/|^text\/(?:css|event-stream)|(?:java|ecma)script|wasm|font-|manifest/;
const ASSET_PATH =
  /\.(?:m?js|css|map|png|jpe?g|gif|webp|avif|svg|ico|woff2?|ttf|otf|eot|mp[34]|webm|wasm|webmanifest|sql|sqlite)$|^\/(?:@vite|@fs|_next\/(?:static|image|webpack-hmr)|__webpack_hmr|\.well-known\/appspecific)\b/;
const SOCKET_POLLING = /\/(?:socket\.io|sockjs(?:-node)?)\//;
const OF_A_CDN = /\/cdn-cgi\//;

/** Per-host limits, so that memory use does not grow with the recording. */
const REPEATS_MAX = 50;
const REQUESTS_MAX = 5000;
const TEXT_LENGTH_MAX = 50_000_000;

export class Selector {
  /** The end of the recording, rounded up to the next second because token timestamps are in seconds. */
  endMs: number | undefined;
  private readonly hosts = new Map<string, Host>();
  private assetCount = 0;
  private count = 0;
  private overCount = 0;
  private socketCount = 0;
  private messageCount = 0;

  readonly add = (recorded: RecordedRequest): void => {
    this.count++;
    const url = new URL(recorded.url);
    if (/^wss?:$/.test(url.protocol) || recorded.response?.status === 101) this.socketCount++;
    this.messageCount +=
      recorded.method === "POST" && SOCKET_POLLING.test(url.pathname) ? 1 : (recorded.messageCount ?? 0);
    if (!isCall(recorded, url)) return void this.assetCount++;
    const endMs = wallStartOf(Math.floor(Number(recorded.atMs) / 1000) * 1000 + 1000);
    if (endMs !== undefined) this.endMs = Math.max(endMs, this.endMs ?? 0);
    const host: Host = this.hosts.get(url.host) ?? { kept: [], counts: new Map(), score: 0, textLength: 0 };
    this.hosts.set(url.host, host);
    for (const { request, response } of unbatched(
      decoded(withFormFields(recorded, url, host), url),
      recorded.response,
    )) {
      const label = labelOf(request);
      const count = host.counts.get(label) ?? 0;
      if (count >= REPEATS_MAX) continue;
      if (host.kept.length === REQUESTS_MAX) return void this.overCount++;
      host.counts.set(label, count + 1);
      // Score each route only once, since an analytics host gets many requests but on few routes.
      if (count === 0) host.score += recorded.resourceType === "ping" ? 0 : isRead(request) ? 1 : 3;
      const keepsBody = (host.textLength += response?.text?.length ?? 0) <= TEXT_LENGTH_MAX;
      host.kept.push({
        request,
        session: recorded.session,
        response: response && (keepsBody ? response : { ...response, text: undefined }),
      });
    }
  };

  /**
   * @param wanted the service's host. Defaults to the host with the most kinds of writes @throws
   * WorkloadError
   */
  select(wanted: string | undefined): Selection {
    const ranked = [...this.hosts].sort(([, a], [, b]) => b.score - a.score);
    const names = ranked.map(([name]) => name);
    const [host, found] =
      ranked.find(([name]) => name === (wanted?.replaceAll(/^\w+:\/\/|\/.*/g, "") ?? name)) ?? [];
    if (names.length === 0)
      throw new WorkloadError(
        this.count === 0 ? "it has no request" : "it has only assets, and no request to an API or a page",
      );
    if (host === undefined || found === undefined)
      throw new WorkloadError(`it has no request to ${wanted}, but to ${names.join(", ")}`);
    return {
      host,
      exchanges: found.kept.map(({ request, response, session }) => ({
        request,
        session,
        reply: response && replyOf(request, response),
      })),
      notes: [
        ...noteOf(`took the requests to ${host}, and left out`, [
          ...(this.assetCount > 0
            ? [`${counted(this.assetCount, "request")} for assets, preflights or streams`]
            : []),
          ...(this.overCount > 0 ? [`all after the first ${REQUESTS_MAX}`] : []),
          ...names.flatMap((name) => (name === host ? [] : `those to ${name}`)),
        ]),
        ...noteOf(
          "without cache-sim record, writes over WebSocket or socket.io cannot be replayed, and the recording has",
          [
            ...(this.socketCount > 0 ? [counted(this.socketCount, "connection")] : []),
            ...(this.messageCount > 0 ? [`${counted(this.messageCount, "message")} from the client`] : []),
          ],
        ),
      ],
    };
  }
}

export function isCall({ method, response, resourceType = "", headers }: RecordedRequest, url: URL): boolean {
  if (isOnSocket(method)) return true;
  const type = response?.headers.findLast(([name]) => name === "content-type")?.[1] ?? "";
  if (!/^https?:$/.test(url.protocol) || !/^(?:GET|POST|PUT|PATCH|DELETE)$/.test(method)) return false;
  // Drop protocol upgrades, polling and CDN requests. Also drop 301, 307 and 308 redirects, as the same
  // request follows them.
  if (
    [101, 301, 307, 308].includes(response?.status ?? 0) ||
    [SOCKET_POLLING, OF_A_CDN].some((each) => each.test(url.pathname))
  )
    return false;
  if (method !== "GET") return true;
  const has = (wanted: string): boolean => response?.headers.some(([name]) => name === wanted) === true;
  const isStaticFile =
    has("last-modified") && has("accept-ranges") && !has("set-cookie") && !/json/.test(type);
  if (isStaticFile || "next-router-prefetch" in headers) return false;
  if (ASSET_TYPE.test(resourceType) || /^(?:image|font|style|script)$/.test(headers["sec-fetch-dest"] ?? ""))
    return false;
  return !ASSET_MEDIA.test(type) && (/json/.test(type) || !ASSET_PATH.test(url.pathname));
}

function withFormFields(recorded: RecordedRequest, { pathname }: URL, { kept }: Host): RecordedRequest {
  if (recorded.body !== undefined || recorded.headers["content-type"]?.startsWith("multipart/") !== true)
    return recorded;
  const page = kept.findLast(({ response }) => response?.text?.includes("multipart/form-data"));
  // If no page has the form, assume the usual field name, `file`.
  const body = (page && fieldsOfForm(page.response?.text ?? "", page.request.path, pathname)) ?? [
    ["file", { $file: "file.png" }],
  ];
  return { ...recorded, body };
}
