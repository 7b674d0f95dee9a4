/** Tracks effects on mock third-party services: mails, S3 objects, and requests to `http()` machines. */
import { inspect, types } from "node:util";
import type { Data } from "../../engine/contract/history.ts";
import { KEY_HEADER } from "../backends/http/recorded-provider.ts";
import type { Mail, ObjectAccess, RouteAccess, WatchedRequest } from "../backends/store-access.ts";
import { contentOf, type Rows, Snapshot, type Store, undoSteps } from "./store.ts";

/** Wraps JSON strings as the rows of a table that has no key. */
const plainRows = (table: string, stored: readonly string[]): Rows => ({
  stored,
  describe: (json) => ({ table, row: JSON.parse(json) as Record<string, Data>, keyFields: [] }),
});

export function openMails(mails: Mail[]): Store {
  const snapshot = new Snapshot();
  // Omit the mail's headers, whose ids and timestamps differ every time.
  const storedOf = ({ from, to, subject, text, html, attachments }: Mail): string => {
    const files = attachments.map(({ filename, body }) => ({
      filename,
      content: contentOf(Buffer.from(body)),
    }));
    return JSON.stringify({ from, to, subject, text, html, attachments: files });
  };
  return {
    version: () => mails.length,
    take() {
      snapshot.update("mails", plainRows("mails", mails.map(storedOf)));
      return snapshot.take();
    },
    undo(changes) {
      for (const stored of undoSteps(changes).get("mails")?.added ?? []) {
        const index = mails.findLastIndex((mail) => storedOf(mail) === stored);
        if (index >= 0) mails.splice(index, 1);
      }
    },
  };
}

/** @param version returns a counter that changes whenever the S3 machine's disk does */
export function openObjects(access: ObjectAccess, version: () => number): Store {
  const snapshot = new Snapshot();
  const partsOf = (stored: string) => JSON.parse(stored) as [base64: string, headers: Record<string, string>];
  return {
    version,
    take() {
      const all = new Map(access.read().map((object) => [`${object.bucket}/${object.key}`, object]));
      for (const [place, { bucket, key, body, headers }] of all) {
        snapshot.update(place, {
          stored: [JSON.stringify([Buffer.from(body).toString("base64"), headers])],
          describe: () => ({
            table: bucket,
            row: { key, content: contentOf(Buffer.from(body)), headers },
            keyFields: ["key"],
          }),
        });
      }
      snapshot.keepOnly(all.keys());
      return snapshot.take();
    },
    undo(changes) {
      for (const [place, { removed }] of undoSteps(changes)) {
        const [base64, headers] = removed[0] === undefined ? [] : partsOf(removed[0]);
        access.write(
          place,
          headers === undefined ? null : { body: Buffer.from(base64 ?? "", "base64"), headers },
        );
      }
    },
  };
}

interface RouteRequest extends WatchedRequest {
  readonly route: string;
  /** The path, query and raw body, used to recognize a repeated request. */
  readonly identity: string;
  readonly idempotencyKey: string | undefined;
  readonly restoreState: () => void;
  isAccepted: boolean;
  /** The request as a JSON row, or null if it has had no effect. */
  stored: string | null;
  isUndone: boolean;
}

const CHANGING = new Set(["POST", "PUT", "PATCH", "DELETE"]);
const KEY_FIELD = /idempoten|dedup|^(?:id|uuid|reference|(?:event|message|request|external)_?id)$/i;
const WHOLE = { depth: null, maxArrayLength: null, maxStringLength: null, customInspect: false };

export function openRoutes(access: RouteAccess): Store {
  const snapshot = new Snapshot();
  const requests: RouteRequest[] = [];
  let answerCount = 0;

  function saveAll(): () => void {
    const steps = [saveState(access.state), access.recorded?.save()];
    return () => steps.forEach((step) => step?.());
  }

  access.watch = (route, { method, path, searchParams, headers, body, text, state }) => {
    if (!CHANGING.has(method)) return undefined;
    const url = searchParams.size === 0 ? path : `${path}?${searchParams.toString()}`;
    const identity = `${url} ${text}`;
    const idempotencyKey = Object.entries(headers).find(([name]) => KEY_HEADER.test(name))?.[1];
    // Whether the mock could recognize a duplicate: it keeps state, or the request looks idempotent.
    const isRecognizable =
      state !== undefined ||
      method === "PUT" ||
      method === "DELETE" ||
      Object.keys(Object(body) as object).some((name) => KEY_FIELD.test(name));
    // Serialize the body now, because the route may modify it.
    const stored = JSON.stringify({ path: url, body: body as unknown });
    const before = state === undefined ? null : inspect(state, WHOLE);
    const request: RouteRequest = {
      route,
      identity,
      idempotencyKey,
      isAccepted: false,
      stored: null,
      isUndone: false,
      restoreState: saveAll(),
      answered(status) {
        if (status >= 400) return;
        const earlier = requests.filter((other) => other.isAccepted && other.route === route);
        const isKnownKey =
          idempotencyKey !== undefined && earlier.some((other) => other.idempotencyKey === idempotencyKey);
        const isIgnored =
          isRecognizable &&
          earlier.some((other) => other.identity === identity) &&
          (state === undefined || inspect(state, WHOLE) === before);
        request.isAccepted = true;
        if (!isKnownKey && !isIgnored) request.stored = stored;
        answerCount++;
      },
    };
    requests.push(request);
    return request;
  };

  function forgetFrom(index: number): void {
    for (const request of requests.splice(index)) request.isUndone = true;
  }

  return {
    version: () => answerCount,
    take() {
      for (const route of new Set([...snapshot.places.keys(), ...requests.map((request) => request.route)])) {
        const stored = requests.flatMap((request) => (request.route === route ? (request.stored ?? []) : []));
        snapshot.update(route, plainRows(route, stored));
      }
      return snapshot.take();
    },
    /** Restores the mock's state to just before the earliest of the given requests. */
    undo(changes) {
      const firsts = changes.flatMap(({ place, stored, count }) => {
        const same = requests.filter((request) => request.route === place && request.stored === stored);
        return count > 0 ? requests.indexOf(same.at(-count) as RouteRequest) : [];
      });
      const first = Math.min(...firsts.filter((index) => index >= 0));
      requests[first]?.restoreState();
      forgetFrom(first);
    },
    save() {
      const [{ length }, restoreState] = [requests, saveAll()];
      return () => {
        restoreState();
        forgetFrom(length);
      };
    },
  };
}

/**
 * @returns a function that restores the state in place, so that class instances and references into the state
 * stay valid
 */
function saveState(state: unknown): () => void {
  const steps: (() => void)[] = [];
  const parts = new Set([state]);
  for (const part of parts) {
    if (typeof part !== "object" || part === null || ArrayBuffer.isView(part)) continue;
    // Skip timers and sockets, which reference the simulator's own objects.
    if ("unref" in part || "addListener" in part) continue;
    const properties = Object.getOwnPropertyDescriptors(part);
    const entries = types.isMap(part) || types.isSet(part) ? [...part.entries()] : [];
    for (const { value } of Object.values(properties)) parts.add(value);
    for (const [, value] of entries) parts.add(value);
    steps.push(() => {
      for (const key of Object.keys(part))
        if (!Object.hasOwn(properties, key)) Reflect.deleteProperty(part, key);
      Object.defineProperties(part, properties);
      if (!types.isMap(part) && !types.isSet(part)) return;
      part.clear();
      for (const [key, value] of entries) void (types.isMap(part) ? part.set(key, value) : part.add(key));
    });
  }
  return () => steps.forEach((step) => step());
}
