/**
 * Reads the settings that Compose gives a database or Redis through its command, a mounted config file or
 * environment variables.
 */
import { readUserText } from "../../../engine/files/env-file.ts";
import { ignoredAmong } from "../../nodejs/files/git-ignore.ts";
import { type Backend, isFile, type Kind, type Variables } from "../draft.ts";
import type { ComposeService } from "./compose.ts";
import { hostPathOf } from "./dockerfile.ts";
import { commandsIn, UNKNOWN, wordsOf } from "./shell.ts";
import { basename } from "../../nodejs/host/paths.ts";

type Setting = readonly [name: string, value: string];

interface Server {
  readonly program: RegExp;
  /**
   * Matches settings that are silently ignored because the simulator controls them: addresses, paths and
   * logging.
   */
  readonly withoutBearing: RegExp;
  /**
   * Whether a setting is carried over. The rest are reported as left out: they need other files or machines,
   * or vary by version.
   */
  readonly isFollowed: (name: string, value: string) => boolean;
}

const SERVERS: Partial<Record<Kind, Server>> = {
  redis: {
    program: /^(?:redis|valkey|keydb)(?:-stack)?-server$/,
    withoutBearing:
      /^(?:port|bind|dir|log(?:level|file)|protected-mode|daemonize|pidfile|supervised|tcp-backlog|dbfilename|append(?:file|dir)name|masterauth)$/,
    isFollowed: (name) =>
      /^(?:requirepass|append(?:only|fsync)|save|maxmemory.*|maxclients|timeout|tcp-keepalive|databases|notify-keyspace-events|hz|lazyfree-.*|auto-aof-.*|aof-(?:use-rdb-preamble|load-truncated)|no-appendfsync-on-rewrite|stop-writes-on-bgsave-error|lua-time-limit|busy-reply-threshold|proto-max-bulk-len|min-replicas-.*)$/.test(
        name,
      ),
  },
  postgres: {
    program: /^postgres$/,
    withoutBearing: /^(?:p|port|h|listen_addresses|D|log_.*|logging_collector|unix_socket_.*)$/,
    isFollowed: (name) =>
      /^(?:max_(?:connections|prepared_transactions|locks_per_transaction|pred_locks_.*)|default_transaction_.*|.*_timeout|timezone|datestyle|intervalstyle|search_path|work_mem|synchronous_commit|standard_conforming_strings|enable_.*|.*_cost)$/i.test(
        name,
      ),
  },
  mysql: {
    program: /^(?:mysqld|mariadbd)$/,
    withoutBearing:
      /^(?:port|bind-address|datadir|socket|user|skip-name-resolve|(?:general|slow-query)-log.*|log-error.*)$/,
    isFollowed: (name, value) =>
      /^(?:sql-mode|transaction-isolation|autocommit|max-(?:connections|allowed-packet)|(?:innodb-lock-wait|lock-wait|wait|interactive)-timeout|innodb-(?:deadlock-detect|rollback-on-timeout)|character-set-server|collation-server|explicit-defaults-for-timestamp)$/.test(
        name,
      ) && !value.includes("_0900_"),
  },
  mongodb: {
    program: /^mongod$/,
    withoutBearing: /^(?:port|bind_ip(?:_all)?|dbpath|logpath|quiet|auth|keyFile)$/,
    isFollowed: (name) => name === "replSet" || name === "setParameter",
  },
};

/**
 * Returns the server's arguments. If the command starts with an option or a file, the image prepends the
 * server's name itself.
 */
function argumentsOf(
  { entrypoint = [], command = [], environment }: ComposeService,
  { program }: Server,
): readonly string[] {
  let found: readonly string[] = [];
  function run(words: readonly string[]): void {
    const at = words.findIndex((word) => program.test(basename(word)));
    const script = words.findIndex((word, index) => /^-\w*c$/.test(word) && words[index - 1]?.endsWith("sh"));
    if (script >= 0) {
      // Treat variables that Compose does not set as unknown, because they come from an env file and may be
      // secret.
      const variables = {
        ...Object.fromEntries(
          [...words.join(" ").matchAll(/\$\{?(\w+)/g)].map(([, name]) => [name, UNKNOWN]),
        ),
        ...environment,
      } as Variables;
      for (const each of commandsIn(words[script + 1] ?? "", variables, words.slice(script + 3))) run(each);
    } else if (at >= 0) found = words.slice(at + 1);
  }
  if (/^-|\.conf$/.test(command[0] ?? "") && entrypoint.length === 0) found = command;
  else run([...entrypoint, ...command]);
  const extra = Object.entries(environment).filter(([name]) => /^REDIS_ARGS$|_EXTRA_FLAGS$/.test(name));
  return [...found, ...extra.flatMap(([, value]) => wordsOf(value) ?? [])];
}

/** Parses `--name value…`, `--name=value` and `-c name=value`. A leading operand is Redis's config file. */
function settingsIn(words: readonly string[], kind: Kind): Setting[] {
  const groups: string[][] = [];
  // Split an option and value given as a single word, such as `"--appendonly yes"`.
  for (const word of words.flatMap((each) => (/^-[\w-]+ /.test(each) ? (wordsOf(each) ?? each) : each))) {
    if (/^--?[A-Za-z]/.test(word)) groups.push([word.replace(/^--?/, "")]);
    else if (groups.length === 0) groups.push(["config_file", word]);
    else groups.at(-1)?.push(word);
  }
  return groups.map(([first = "", ...values]) => {
    const [name = "", value = values.join(" ")] = (first === "c" ? values.join(" ") : first).split(/=(.*)/s);
    if (kind === "postgres") return [name === "N" ? "max_connections" : name.replaceAll("-", "_"), value];
    return [kind === "mysql" ? name.replaceAll("_", "-") : name, value];
  });
}

/** Parses a config file with lines of the form `name value` or `name = value`. */
function settingsOfFile(file: string): Setting[] {
  return [...readUserText(file, file).matchAll(/^[ \t]*([\w.-]+)[ \t]*=?(.*)$/gm)].map(
    ([, name = "", rest = ""]) => [name, (wordsOf(`: ${rest}`) ?? []).slice(1).join(" ")],
  );
}

/**
 * Copies the server's Compose settings into the backend, and returns the names of those that were left out.
 */
export function applyServerFlags({ kind, settings }: Backend, service: ComposeService): string[] {
  const server = SERVERS[kind];
  if (server === undefined) return [];
  const leftOut = Object.keys(service.environment).filter((name) =>
    /_INITDB_ARGS$|_REPLICATION_MODE$|_DISABLE_COMMANDS$/.test(name),
  );
  const given = settingsIn(argumentsOf(service, server), kind);
  const files = given.flatMap(([name, path]) => {
    if (name !== "config_file") return [];
    const file = hostPathOf(service.mounts, path);
    if (file !== undefined && isFile(file) && !ignoredAmong([file]).has(file)) return settingsOfFile(file);
    leftOut.push(path);
    return [];
  });
  leftOut.push(
    ...service.mounts
      .map(({ target }) => target)
      .filter((path) => /^\/etc\/(?:mysql|my\.cnf|mongo)/.test(path)),
  );
  const config: Variables = {};
  for (const [name, value] of [...files, ...given]) {
    if (name === "config_file" || server.withoutBearing.test(name)) continue;
    if (!server.isFollowed(name, value) || value.includes(UNKNOWN)) leftOut.push(name);
    else if (name === "setParameter") Object.assign(config, Object.fromEntries([value.split(/=(.*)/s)]));
    // Redis's `save` option accumulates, so append to its earlier value.
    else config[name] = name === "save" && value !== "" && config[name] ? `${config[name]} ${value}` : value;
  }
  const { requirepass, replSet, appendonly, max_connections: connections, ...others } = config;
  const password = requirepass ?? service.environment["REDIS_PASSWORD"];
  if (kind === "redis" && password) settings.password = password;
  if (replSet !== undefined) settings.replicaSet = replSet;
  if (Number(connections) > 0) settings.connectionsMax = Number(connections);
  if (appendonly === "yes") settings.persistence = others["appendfsync"] === "always" ? "always" : "everysec";
  else if (others["save"] === "") settings.persistence = "none";
  if (others["appendfsync"] !== "no") delete others["appendfsync"];
  if (others["save"] === "") delete others["save"];
  if (Object.keys(others).length > 0) settings.config = others;
  return [...new Set(leftOut)];
}
