/**
 * Parses `curl` arguments into options, following the curl manual. Options that are not listed here are
 * rejected.
 */
import { isUnknown } from "../recorded-request.ts";

/** Thrown to leave out a command that cannot be parsed. The message never quotes the command's values. */
export class NotUnderstood extends Error {}

/** Returns the text of a file, or of standard input for `-`. Returns undefined if it cannot be read. */
export type ReadFile = (path: string) => string | undefined;

/** Marks text that the shell interpreter could not compute. A real command's arguments never contain NUL. */
export const UNREAD = "\0";

export interface Option {
  /** The option's long name, or `url` for a positional argument. */
  readonly name: string;
  /** The option's argument, or `on` or `off` for a switch. */
  readonly value: string;
  /** The option as written in the command, for error messages. */
  readonly shown: string;
}

/**
 * Options as `name:letter`. Here and in `SWITCHES`, the first list affects the request, and the second does
 * not.
 */
const WITH_VALUE = [
  `request:X request-target url url-query header:H user:u oauth2-bearer cookie:b referer:e user-agent:A range:r config:K
  data:d data-raw data-binary data-ascii data-urlencode json form:F form-string upload-file:T`,
  `output:o output-dir write-out:w dump-header:D cookie-jar:c stderr trace trace-ascii trace-config libcurl etag-save
  create-file-mode max-time:m connect-timeout expect100-timeout keepalive-time keepalive-cnt happy-eyeballs-timeout-ms max-redirs
  max-filesize retry retry-delay retry-max-time limit-rate rate speed-limit:Y speed-time:y parallel-max parallel-max-host
  proxy:x proxy-user:U proxy-header proxy-cacert proxy-cert proxy-key preproxy noproxy socks4 socks4a socks5 socks5-hostname
  resolve connect-to dns-servers doh-url interface local-port unix-socket abstract-unix-socket alt-svc hsts proto proto-default
  proto-redir cacert capath cert:E cert-type key key-type pass ciphers tls13-ciphers curves crlfile pinnedpubkey tls-max`,
];
const SWITCHES = [
  "get:G head:I globoff:g next:: help:h manual:M version:V",
  `silent:s show-error:S verbose:v include:i show-headers fail:f fail-early fail-with-body progress-bar:# progress-meter buffer
  no-buffer:N styled-output raw compressed tr-encoding remote-name:O remote-name-all remote-header-name:J remote-time:R create-dirs
  clobber remove-on-error out-null xattr trace-time trace-ids disable:q basic location:L location-trusted follow post301 post302
  post303 path-as-is junk-session-cookies:j ignore-content-length retry-all-errors retry-connrefused parallel:Z
  parallel-immediate ipv4:4 ipv6:6 http0.9 http1.0:0 http1.1 http2 http2-prior-knowledge http3 http3-only keepalive tcp-nodelay
  tcp-fastopen alpn npn sessionid insecure:k ca-native cert-status ssl ssl-reqd ssl-no-revoke ssl-revoke-best-effort tlsv1:1
  tlsv1.0 tlsv1.1 tlsv1.2 tlsv1.3 proxytunnel:p proxy-insecure proxy-basic proxy-ntlm proxy-anyauth suppress-connect-headers`,
];

/** All supported options by spelling, such as `-d` and `--data`. */
const KNOWN = new Map(
  [WITH_VALUE, SWITCHES].flatMap((lists) =>
    lists
      .flatMap((list) => list.split(/\s+/))
      .flatMap((entry) => {
        const [name = "", letter] = entry.split(/:(.)/);
        const spellings = [`--${name}`, ...(letter === undefined ? [] : [`-${letter}`])];
        return spellings.map((each) => [each, { name, hasValue: lists === WITH_VALUE }] as const);
      }),
  ),
);

const CONFIG_DEPTH_MAX = 5;

export function optionsOf(args: readonly string[], read: ReadFile, depth = 0): Option[] {
  const options: Option[] = [];
  const rest = args.toReversed();

  /**
   * Adds an option, and returns whether it takes a value. `attached` is the rest of the same word, as in
   * `-XPOST`.
   */
  function add(shown: string, attached: string | undefined): boolean {
    const negated = KNOWN.get(shown.replace(/^--no-/, "--"));
    const known = KNOWN.get(shown) ?? (negated?.hasValue === false ? negated : undefined);
    if (known === undefined)
      throw new NotUnderstood(
        `${/^-[a-z]$|^--[a-z][a-z\d.-]{1,30}$/i.test(shown) ? `the option ${shown}` : "an option"} is not supported`,
      );
    const value = known.hasValue ? (attached ?? rest.pop()) : KNOWN.has(shown) ? "on" : "off";
    if (value === undefined) throw new NotUnderstood(`${shown} lacks its value`);
    const option = { name: known.name, value, shown };
    if (known.name !== "config") options.push(option);
    else if (depth === CONFIG_DEPTH_MAX) throw new NotUnderstood(`the files of ${shown} name each other`);
    else options.push(...optionsOf(configWords(contentOf(option, value, read)), read, depth + 1));
    return known.hasValue;
  }

  let areOver = false;
  for (let word = rest.pop(); word !== undefined; word = rest.pop()) {
    if (areOver || !/^-./s.test(word)) options.push({ name: "url", value: word, shown: "" });
    else if (word === "--") areOver = true;
    else if (word.startsWith("--")) {
      const [shown = "", attached] = word.split(/=(.*)/s);
      if (!add(shown, attached) && attached !== undefined) throw new NotUnderstood(`${shown} takes no value`);
    } else
      for (let at = 1; at < word.length; at++)
        if (add(`-${word[at]}`, word.slice(at + 1) || undefined)) break;
  }
  return options;
}

export function contentOf({ shown }: Option, path: string, read: ReadFile): string {
  const text = read(path);
  if (text !== undefined && !isUnknown(text) && !text.includes(UNREAD)) return text;
  throw new NotUnderstood(
    path === "-" || text !== undefined
      ? `${shown} reads what another program writes, and nothing is executed: put the text into the command`
      : `${shown} names a file that cannot be read: put it beside the recording`,
  );
}

const CONFIG_ESCAPES: Readonly<Record<string, string>> = { t: "\t", n: "\n", r: "\r", v: "\v" };

/**
 * Parses a `--config` file. Each line has one option (dashes are optional), and maybe a value after a space,
 * `=` or `:`.
 */
function configWords(text: string): string[] {
  return text.split("\n").flatMap((line) => {
    const [, name, quoted, bare] =
      /^\s*(-\S+|[^\s#=:][^\s=:]*)[\s=:]*(?:"((?:[^"\\]|\\.)*)"|([^\s#]\S*))?/.exec(line) ?? [];
    if (name === undefined) return [];
    const value = quoted?.replaceAll(/\\(.)/g, (_, sign: string) => CONFIG_ESCAPES[sign] ?? sign) ?? bare;
    return [name.startsWith("-") ? name : `--${name}`, ...(value === undefined ? [] : [value])];
  });
}
