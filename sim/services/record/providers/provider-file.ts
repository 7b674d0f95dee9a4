/**
 * Builds the provider file, which lists recorded third-party responses. The stubs in
 * `workloads/recorded/providers/` replay it.
 */
import { isUtf8 } from "node:buffer";
import { Document, isMap, isScalar, visit } from "yaml";
import { groupBy } from "../../../engine/kernel/collections.ts";
import { noteOf } from "../../workloads/generated-workload.ts";
import { leavesOf, parsedJson } from "../../workloads/openapi/json.ts";
import { nameAt } from "../../workloads/recorded/providers/sent-values.ts";
import type { Sources } from "../../workloads/recorded/script/project-sources.ts";
import { valuesText } from "../../workloads/recorded/script/values-file.ts";
import type { ProviderResponse } from "./answer-template.ts";
import { decodeRequest } from "./call-limit.ts";
import { chooseCalls } from "./choose-calls.ts";
import { type DecodedCall, linkCalls } from "./link-calls.ts";
import { Privacy } from "./privacy.ts";
import type { RecordedCall } from "./watch-calls.ts";

const HEADING = ` What providers answered in a recording, for http({ recorded }). A call gets the answer of the one that fits best.
 * is any value, {{sent.amount}} is echoed, {{made.id}} is new each time, and {{word}} stands for a private value.
 See docs/services/backends.md in the package cache-sim.`;

export interface ProviderContext {
  /**
   * The project's source text, which decides which values and names are safe to commit. Create it with
   * `readSources({ folders, loaded })`, passing the programs' folders and the absolute paths of all loaded
   * modules. Without `loaded`, routes and fields that only an SDK names are omitted.
   */
  readonly sources: Sources;
  /**
   * The service's environment variables. An id found in them, such as a merchant id, is treated as a
   * constant.
   */
  readonly env?: Readonly<Record<string, string>>;
}

export interface ProviderFile {
  /** The YAML text, which is safe to commit. */
  readonly text: string;
  /** The private values, to be written to the path that `valuesFileOf` returns. Keep them out of git. */
  readonly values: string;
  /** The providers' origins. Each needs an `http({ recorded, origin })` machine. */
  readonly origins: readonly string[];
  /** Notes for the user on what was left out, and why. */
  readonly notes: readonly string[];
}

/** Transport headers, which apply only to the recorded message and are not replayed. */
const OF_TRANSPORT = /^(?:content-(?:length|encoding)|transfer-encoding|connection|keep-alive|date)$/;

function decoded(recorded: RecordedCall, { sources }: ProviderContext): DecodedCall {
  const { atMs, status } = recorded;
  const { origin } = new URL(recorded.url);
  const bytes = Buffer.from(recorded.answer, "base64");
  const call = decodeRequest(recorded);
  const text = isUtf8(bytes) ? bytes.toString() : "";
  const json = parsedJson(text);
  const type = recorded.answerHeaders.find(([name]) => name === "content-type")?.[1] ?? "";
  const isForm = type.includes("x-www-form-urlencoded");
  const isImplied = isForm || text === "" || (json !== undefined && type.startsWith("application/json"));
  const headers = recorded.answerHeaders.filter(([name]) =>
    name === "content-type"
      ? !isImplied
      : name === "location" ||
        (!OF_TRANSPORT.test(name) &&
          (sources.has(name) || sources.has(name.replaceAll(/\b[a-z]/g, (letter) => letter.toUpperCase())))),
  );
  let body: ProviderResponse = text === "" ? {} : { text };
  if (json !== undefined) body = { json: json as never };
  else if (isForm) body = { form: Object.fromEntries(new URLSearchParams(text)) };
  return {
    origin,
    atMs,
    call,
    status,
    isBinary: !isUtf8(bytes),
    answer: { ...(headers.length > 0 && { headers: Object.fromEntries(headers) }), ...body },
  };
}

/** Builds the provider file from the HTTP calls that the recorded processes made to third-party APIs. */
export function providerFileOf(calls: readonly RecordedCall[], context: ProviderContext): ProviderFile {
  const all = calls
    .filter(({ url }) => URL.canParse(url))
    .toSorted((a, b) => a.atMs - b.atMs)
    .map((call) => decoded(call, context));
  const exchanges = all.map(({ call: { method, values }, status, answer }) => {
    const body = [...values]
      .filter(([place]) => !place.startsWith("path."))
      .map(([place, value]) => ({ [nameAt(place)]: value }));
    return {
      request: { method, path: "/", query: {}, headers: {}, body },
      reply: { status, parts: { body: answer } },
    };
  });
  const privacy = new Privacy(context.sources, exchanges, all.at(-1)?.atMs ?? 0);
  const constants = new Set(Object.values(context.env ?? {}));
  const values = new Map<string, readonly string[]>();
  const [unsafe, binary] = [new Set<string>(), new Set<string>()];
  const byOrigin = [...groupBy(all, ({ origin }) => origin)].map(([origin, own]) => {
    const entries = chooseCalls(linkCalls(own, privacy, constants)).map(
      ({ entry, template, atMs, isBinary }) => {
        // As a final check, drop any entry that still contains a secret. `{{like...}}` placeholders are only
        // patterns.
        const isUnsafe = leavesOf(entry).some(([name, text]) =>
          privacy.isSecretIn(`${name} ${String(text).replaceAll(/\{\{like\.[^}]*/g, "")}`),
        );
        if (isUnsafe) return void unsafe.add(origin);
        if (isBinary) binary.add(entry.request);
        if (template.values.length === 0) return entry;
        // Include the time in the key, so that it never matches a key in the private values saved by another
        // recording.
        const key = `v${Math.floor(atMs).toString(36)}${values.size}`;
        values.set(key, template.values);
        return { ...entry, values: key };
      },
    );
    return [origin, entries.filter((entry) => entry !== undefined)] as const;
  });
  const document = new Document(Object.fromEntries(byOrigin), { aliasDuplicateObjects: false });
  document.commentBefore = HEADING;
  visit(document, {
    Pair(_, { key, value }, parents) {
      if (parents.length === 2 && isScalar(key)) key.spaceBefore = key.value !== byOrigin[0]?.[0];
      if (isMap(value) && value.items.every((item) => isScalar(item.value)) && String(value).length < 80)
        value.flow = true;
    },
    Seq(_, list, parents) {
      if (parents.length === 3)
        for (const item of list.items.slice(1)) if (isMap(item)) item.spaceBefore = true;
      list.flow = list.items.every((item) => isScalar(item));
    },
  });
  return {
    text: document.toString({ lineWidth: 0 }),
    values: valuesText(values),
    origins: byOrigin.map(([origin]) => origin),
    notes: [
      ...noteOf(
        "some calls to these providers are left out, since saving them would store a password, token or address",
        [...unsafe],
      ),
      ...noteOf("these calls have binary responses, so their stubs respond without a body", [...binary]),
    ],
  };
}
