import type { Client, Tracker } from "../client.ts";
import type { ServerHost } from "../host.ts";
import { Failure, Members, OK, Pairs, type Reply } from "../protocol/reply.ts";
import { optionOf, type Text, textOf } from "../text.ts";
import { byteStringOf } from "../tracking/tracking.ts";
import { syntaxError } from "./failures.ts";
import { countOf } from "./numbers.ts";
import { action } from "./plain-command.ts";
import type { Subcommands } from "./subcommands.ts";

interface TrackingOptions {
  redirect: number;
  readonly prefixes: Text[];
  readonly flags: Set<string>;
}

const FLAGS: ReadonlySet<string> = new Set(["BCAST", "OPTIN", "OPTOUT", "NOLOOP"]);

function wantedOf({ clients }: ServerHost, options: readonly Text[]): TrackingOptions {
  const wanted: TrackingOptions = { redirect: 0, prefixes: [], flags: new Set() };
  for (let at = 0; at < options.length; at++) {
    const option = optionOf(options[at] as Text);
    const value = options[at + 1];
    if (option === "REDIRECT" && value !== undefined) {
      at++;
      if (wanted.redirect !== 0) throw new Failure("ERR A client can only redirect to a single other client");
      wanted.redirect = countOf(value);
      if (!clients.has(wanted.redirect)) {
        throw new Failure("ERR The client ID you want redirect to does not exist");
      }
    } else if (option === "PREFIX" && value !== undefined) {
      at++;
      wanted.prefixes.push(value);
    } else if (FLAGS.has(option)) wanted.flags.add(option);
    else throw syntaxError();
  }
  return wanted;
}

/** @throws Failure if the options conflict with each other, or with the client's current tracking mode */
function requireCompatible({ flags, prefixes }: TrackingOptions, before: Tracker | null): void {
  const isBroadcast = flags.has("BCAST");
  const other = "before disabling tracking for this client, and then re-enabling it with a different mode.";
  if (!isBroadcast && prefixes.length > 0) {
    throw new Failure("ERR PREFIX option requires BCAST mode to be enabled");
  }
  if (before !== null && isBroadcast !== (before.prefixes !== null)) {
    throw new Failure(`ERR You can't switch BCAST mode on/off ${other}`);
  }
  if (isBroadcast && (flags.has("OPTIN") || flags.has("OPTOUT"))) {
    throw new Failure("ERR OPTIN and OPTOUT are not compatible with BCAST");
  }
  if (flags.has("OPTIN") && flags.has("OPTOUT")) {
    throw new Failure("ERR You can't specify both OPTIN mode and OPTOUT mode");
  }
  if (
    (flags.has("OPTIN") && before?.mode === "optout") ||
    (flags.has("OPTOUT") && before?.mode === "optin")
  ) {
    throw new Failure(`ERR You can't switch OPTIN/OPTOUT mode ${other}`);
  }
}

/** Returns the client's existing and new prefixes, sorted. @throws Failure if any of them overlap */
function prefixesOf(given: readonly Text[], had: readonly string[]): readonly string[] {
  const wanted = given.map(byteStringOf);
  const overlap = (one: string, other: string): boolean => one.startsWith(other) || other.startsWith(one);
  const refuse = (one: string, which: string, other: string): never => {
    const shown = [one, other].map((prefix) => Buffer.from(prefix, "latin1").toString());
    throw new Failure(
      `ERR Prefix '${shown[0]}' overlaps with ${which} prefix '${shown[1]}'. Prefixes for a single client must not overlap.`,
    );
  };
  for (const [at, prefix] of wanted.entries()) {
    const existing = had.find((other) => overlap(prefix, other));
    if (existing !== undefined) refuse(prefix, "an existing", existing);
    const provided = wanted.slice(at + 1).find((other) => overlap(prefix, other));
    if (provided !== undefined) refuse(prefix, "another provided", provided);
  }
  if (wanted.length === 0) return had.includes("") ? had : ["", ...had];
  return [...had, ...wanted].sort();
}

async function track(host: ServerHost, client: Client, options: readonly Text[]): Promise<Reply> {
  const { tracker: before } = client;
  const wanted = wantedOf(host, options);
  requireCompatible(wanted, before);
  const { flags, redirect } = wanted;
  await host.tracking.begin(client, {
    redirect,
    prefixes: flags.has("BCAST") ? prefixesOf(wanted.prefixes, before?.prefixes ?? []) : null,
    mode: flags.has("OPTIN") ? "optin" : flags.has("OPTOUT") ? "optout" : "all",
    isNoLoop: flags.has("NOLOOP"),
    own: before?.own ?? new Map(),
    hasCachingOverride: false,
    isRedirectBroken: false,
  });
  return OK;
}

function flagsOf(tracker: Tracker | null): readonly string[] {
  if (tracker === null) return ["off"];
  const { prefixes, mode, hasCachingOverride, isNoLoop, isRedirectBroken } = tracker;
  const flags = ["on"];
  if (prefixes !== null) flags.push("bcast");
  if (mode !== "all") flags.push(mode);
  if (hasCachingOverride) flags.push(mode === "optin" ? "caching-yes" : "caching-no");
  if (isNoLoop) flags.push("noloop");
  if (isRedirectBroken) flags.push("broken_redirect");
  return flags;
}

export const TRACKING: Subcommands = {
  TRACKING: {
    arity: -3,
    run(host, client, [, , state = "", ...options]) {
      const isOn = optionOf(state) === "ON";
      if (isOn) return track(host, client, options);
      wantedOf(host, options);
      if (optionOf(state) !== "OFF") throw syntaxError();
      host.tracking.end(client);
      return OK;
    },
  },
  CACHING: action(3, (_host, { tracker }, [, , word = ""]) => {
    if (tracker === null) {
      throw new Failure(
        "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled",
      );
    }
    const answer = optionOf(word);
    if (answer !== "YES" && answer !== "NO") throw syntaxError();
    const mode = answer === "YES" ? "optin" : "optout";
    if (tracker.mode !== mode) {
      const name = mode.toUpperCase();
      throw new Failure(
        `ERR CLIENT CACHING ${answer} is only valid when tracking is enabled in ${name} mode.`,
      );
    }
    tracker.hasCachingOverride = true;
  }),
  TRACKINGINFO: {
    arity: 2,
    run: (_host, { tracker }) =>
      new Pairs([
        ["flags", new Members(flagsOf(tracker))],
        ["redirect", tracker?.redirect ?? -1],
        ["prefixes", (tracker?.prefixes ?? []).map((prefix) => textOf(Buffer.from(prefix, "latin1")))],
      ]),
  },
  GETREDIR: { arity: 2, run: (_host, { tracker }) => tracker?.redirect ?? -1 },
};
