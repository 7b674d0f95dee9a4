/**
 * Collects a test suite's requests as they arrive, and reads the database state before each one while the
 * test process waits.
 */
import { memoized } from "../../../engine/kernel/collections.ts";
import { isErrorBody } from "../../calls/error-body.ts";
import { jsonOrText } from "../../stores/store.ts";
import type { StateKind } from "../../stores/stored-state.ts";
import { StateWriter } from "../../workloads/recorded-tests/states.ts";
import type { TestRequest } from "../../workloads/recorded-tests/suite.ts";
import type { TestEvent } from "../events.ts";
import type { SeenProcess } from "../processes.ts";
import type { RecordedCall } from "../providers/watch-calls.ts";
import { kindOf, requestOf } from "../served.ts";
import { type Peer, storeKey } from "../../databases/live/peer.ts";
import { leftOutBy } from "../../databases/live/source.ts";
import { StoreReader } from "./store-reader.ts";
import type { DatabaseKind } from "../../backends/needs.ts";

/** The size limit for all states and requests of a suite, which must fit in memory as one JSON string. */
const SUITE_BYTES_MAX = 150_000_000;

type Of<Step> = Extract<TestEvent, { readonly step: Step }>;

export interface Captured extends Omit<Of<"begin">, "variables"> {
  readonly process: SeenProcess;
  readonly variables: NonNullable<Of<"begin">["variables"]>;
  /**
   * For each kind of store, the version numbers of its tables before the request, or the reason why they are
   * unknown.
   */
  readonly state: Map<StateKind, readonly number[] | string>;
  /** The finished request. Unset if it never got a response, or is not an API call. */
  end?: Pick<RecordedCall, "method" | "url" | "headers" | "body" | "status"> &
    Pick<TestRequest, "label" | "isRead" | "isAccepted" | "atMs">;
}

export interface Stores {
  /**
   * Asks the user, once per database, for permission to read it. Returns the tables to omit, or undefined if
   * it may not be read.
   */
  allow(peer: Peer, signal: AbortSignal): Promise<readonly string[] | undefined>;
  /** Copies the database that `peer` names, replacing any earlier copy of the same database type. */
  copy(peer: Peer, signal: AbortSignal): Promise<void>;
}

export class Capture {
  readonly requests = new Map<string, Captured>();
  readonly writer = new StateWriter();
  /** When each test sent requests. Used to match requests to tests if the service runs in another process. */
  readonly sent: Of<"send">[] = [];
  /** For each kind of database: the request before which it was copied, and whether that request used it. */
  readonly copied = new Map<string, { readonly request: Captured; readonly isUsed: boolean }>();
  private readonly readers = new Map<string, StoreReader>();
  private readonly variables = new Map<string, Captured["variables"]>();
  private readonly stores: Stores;

  constructor(stores: Stores) {
    this.stores = stores;
  }

  /** Handles one event from a test process. @throws Error if the suite is too large */
  async add(process: SeenProcess, event: TestEvent, signal: AbortSignal): Promise<void> {
    if (this.writer.bytes > SUITE_BYTES_MAX)
      throw new Error(
        `the states and requests of the tests have more than ${SUITE_BYTES_MAX / 1e6} MB: record fewer test files at once, or leave out tables with --without`,
      );
    if (event.step === "send") return void this.sent.push(event);
    const thread = event.id.replace(/ .*/, "");
    if (event.step === "begin") {
      const variables = event.variables ?? this.variables.get(thread) ?? {};
      this.variables.set(thread, variables);
      return void this.requests.set(event.id, { ...event, process, variables, state: new Map() });
    }
    const request = this.requests.get(event.id);
    if (request === undefined) return;
    if (event.step === "store") return this.read(request, event, signal);
    if (event.step === "end") return this.end(request, event);
    const { kind, rows } = event;
    request.state.set(
      kind,
      typeof rows === "string" ? rows : this.writer.add(`${thread} ${kind}`, kind, new Map(rows)),
    );
  }

  private async read(
    request: Captured,
    { peer, isUsed, needsRows }: Of<"store">,
    signal: AbortSignal,
  ): Promise<void> {
    const [kind, key] = [peer.protocol as DatabaseKind, storeKey(peer)];
    const without = await this.stores.allow(peer, signal);
    if (without === undefined) return;
    // Copy again once a request really uses a database, since the first copy may be of one that tests opened
    // only for setup.
    if (!this.copied.has(kind) || (isUsed && this.copied.get(kind)?.isUsed === false)) {
      await this.stores.copy(peer, signal);
      this.copied.set(kind, { request, isUsed });
    }
    if (!needsRows) return;
    try {
      const rows = await memoized(this.readers, key, () => new StoreReader(peer, leftOutBy(without))).read(
        signal,
      );
      request.state.set(kind, this.writer.add(key, kind, rows));
    } catch (error) {
      request.state.set(kind, `${kind}: ${(error as Error).message}`);
    }
  }

  private end(request: Captured, { exchange, parameters, atMs }: Of<"end">): void {
    const { method, url, headers, body, status } = exchange;
    const recorded = requestOf(exchange);
    // Classify the request without its response, so that a rejected write still counts as a write.
    const kind = kindOf({ ...recorded, url: withoutParameters(url, parameters), response: undefined });
    if (kind === undefined) return;
    const isAccepted = status < 400 && !isErrorBody(jsonOrText(recorded.response?.text ?? ""));
    request.end = {
      method,
      url,
      headers,
      body,
      status,
      atMs,
      isAccepted,
      label: kind.label,
      isRead: !kind.isWrite,
    };
    this.writer.bytes += JSON.stringify(request.end).length;
  }
}

/** Replaces route parameters in the URL with 0, because route labels turn numeric segments into `{id}`. */
function withoutParameters(url: string, parameters: readonly string[]): string {
  const values = new Set(parameters.flatMap((value) => [value, encodeURIComponent(value)]));
  return url.replaceAll(/(?<=[^/]\/)[^/?]+/g, (segment) => (values.has(segment) ? "0" : segment));
}
