/**
 * Keeps each client's settings and prepared statements separate, although all clients share one PGlite
 * session.
 */
import { Fields } from "../../../../engine/wire/input.ts";
import { quoted } from "../../sql/quoting.ts";
import { message, type Message, rowsOf, textsOf, valuesOf } from "../wire.ts";

export type Ask = (...messages: readonly Uint8Array[]) => readonly Message[];

export interface SessionSettings {
  /** The settings from the connection's startup message. */
  readonly initial: readonly (readonly [name: string, value: string])[];
  /**
   * The names of the client's prepared statements, with the session prefix that they have in the database.
   */
  readonly statements: ReadonlySet<string>;
  /** Rewrites a client's message so that statement names have this session's unique prefix. */
  renamed(type: string, body: Buffer): Buffer;
  /** Removes the session's prefix from the statement names in an error response. */
  forClient(type: string, body: Buffer): Buffer;
  /** Inspects a request and its response to detect whether the client's settings may have changed. */
  note(asked: readonly Message[], answer: readonly Message[]): void;
  /**
   * Applies the client's settings to the database.
   *
   * @param next the client's next messages, which may use its unnamed statement after another client has
   * replaced it
   * @param areKept whether `leave` left the same settings in place
   */
  enter(ask: Ask, next: readonly Message[], areKept?: boolean): void;
  /**
   * Called when the database has dropped all prepared statements. This client's are prepared again, unless it
   * requested the drop.
   */
  dropped(isAskedFor: boolean): void;
  /** Returns a key that is equal for sessions with the same settings, such as the connections of one pool. */
  key(): string;
  /**
   * Saves the client's settings, and resets them in the database unless the next session has the same ones.
   *
   * @returns whether the settings were left in place
   */
  leave(ask: Ask, next?: SessionSettings): boolean;
}

/** Startup message fields that are not settings. */
const OTHERS: ReadonlySet<string> = new Set(["user", "database", "replication", "options", ""]);

/**
 * Matches statements that set a custom setting (a name with a dot), as used by row-level security policies.
 */
const MADE_UP = /\bset\s+(?:session\s+)?([\w"]+\.[\w".]+)\s*(?:=|to\b)|\bset_config\s*\(\s*'(\w+\.[\w.]+)'/gi;
/** Matches a `set_config` call that takes the setting's name from a bind parameter. */
const NAMED_BY_PARAMETER = /\bset_config\s*\(\s*\$(\d+)/gi;

/** The command tags of statements that can change a setting. */
const CHANGING: ReadonlySet<string> = new Set(["SET\0", "RESET\0", "DISCARD ALL\0", "DO\0"]);
/**
 * Finds a user-defined function that may change a setting. This check is much cheaper than reading
 * `pg_settings`.
 */
const CHANGING_FUNCTIONS = `select 1 from pg_catalog.pg_proc where oid >= 16384
  and (replace(lower(prosrc), 'current_setting', '') like '%set%' or prosqlbody is not null) limit 1`;

/** The command tags of statements that cannot define a function. */
const PLAIN =
  /^(?:SELECT|INSERT|UPDATE|DELETE|MERGE|BEGIN|START|COMMIT|ROLLBACK|SAVEPOINT|RELEASE|SET|SHOW)\b/;

/**
 * Tracks whether the database has a function that may change a setting. The result is memoized until a
 * statement may define one.
 */
export class ChangingFunctions {
  private areThere: boolean | null = null;

  exist(ask: Ask): boolean {
    return (this.areThere ??= rowsOf(ask(message("Q", CHANGING_FUNCTIONS))).length > 0);
  }

  note(answer: readonly Message[]): void {
    if (answer.some(({ type, body }) => type === "C" && !PLAIN.test(body.toString()))) this.areThere = null;
  }
}

let count = 0;

/** @param first the connection's startup parameters, as alternating names and values */
export function createSessionSettings(
  first: readonly string[],
  functions: ChangingFunctions,
): SessionSettings {
  const prefix = `s${++count}:`;
  const statements = new Set<string>();
  const pairs = first.flatMap((name, index): (readonly [string, string])[] =>
    index % 2 === 0 && !OTHERS.has(name) ? [[name, first[index + 1] ?? ""]] : [],
  );
  const options = first[first.indexOf("options") + 1] ?? "";
  const given = [...options.matchAll(/(?:-c\s*|--)([\w.]+)=((?:\\.|\S)*)/g)];
  let values: readonly (readonly [string, string])[] = [
    ...pairs,
    ...(first.includes("options") ? given.map(([, name = "", value = ""]) => [name, value] as const) : []),
  ];
  /** Whether the client has ever run a statement that can change a setting. */
  let hasChanged = false;
  /** Whether the client may have changed a setting since its settings were last saved. */
  let isStale = false;
  /** Whether the client may change a setting undetected at any time, as with a prepared `set_config` call. */
  let isUnpredictable = false;
  /** The names of settings that `pg_settings` does not list, and that must be read by name. */
  const unlisted = new Set([
    "session_authorization",
    "role",
    ...values.map(([name]) => name).filter((name) => name.includes(".")),
  ]);
  /** For each prepared statement, the numbers of the parameters that hold a setting's name. */
  const naming = new Map<string, readonly number[]>();
  let unnamed: Buffer | null = null;
  /** The Parse message of each prepared statement, by statement name. */
  const prepared = new Map<string, Buffer>();
  let areDropped = false;

  const named = (name: string): string => {
    if (name === "") return "";
    statements.add(prefix + name);
    return prefix + name;
  };

  return {
    statements,
    initial: values,
    renamed(type, body) {
      if (type === "P") {
        const [[name = ""], rest] = textsOf(body, 1);
        if (name === "") unnamed = body;
        const renamed = Buffer.concat([Buffer.from(`${named(name)}\0`), rest]);
        if (name !== "") prepared.set(name, renamed);
        return renamed;
      }
      if (type === "B") {
        const [[portal = "", name = ""], rest] = textsOf(body, 2);
        return Buffer.concat([Buffer.from(`${portal}\0${named(name)}\0`), rest]);
      }
      if ((type === "D" || type === "C") && body.toString("latin1", 0, 1) === "S") {
        const [[name = ""]] = textsOf(body.subarray(1), 1);
        if (type === "C") prepared.delete(name);
        return Buffer.from(`S${named(name)}\0`);
      }
      return body;
    },
    forClient: (type, body) =>
      type === "E" ? Buffer.from(body.toString("latin1").replaceAll(`"${prefix}`, '"'), "latin1") : body,
    note(asked, answer) {
      for (const { type, body } of asked) {
        if (type === "P") {
          const [[name = "", text = ""]] = textsOf(body, 2);
          naming.set(
            name,
            Array.from(text.matchAll(NAMED_BY_PARAMETER), ([, number]) => Number(number)),
          );
        } else if (type === "B") {
          const [[, name = ""], rest] = textsOf(body, 2);
          for (const number of naming.get(name) ?? []) {
            const setting = parametersOf(rest)[number - 1];
            if (setting?.includes(".")) unlisted.add(setting);
          }
        }
        if (type !== "Q" && type !== "P") continue;
        for (const [, set, called] of body.toString().matchAll(MADE_UP))
          unlisted.add(((set ?? called) as string).replaceAll('"', ""));
      }
      functions.note(answer);
      isStale ||= answer.some(({ type, body }) => type === "C" && CHANGING.has(body.toString()));
      isUnpredictable ||= asked.some(
        ({ type, body }) => (type === "Q" || type === "P") && /set_config|pg_settings/i.test(body.toString()),
      );
      hasChanged ||= isStale || isUnpredictable;
    },
    key: () => JSON.stringify(values),
    enter(ask, [first], areKept = false) {
      if (values.length > 0 && !areKept) {
        const calls = values.map(([name, value]) => `set_config(${quoted(name)}, ${quoted(value)}, false)`);
        ask(message("Q", `select ${calls.join(", ")}`));
      }
      if (areDropped) for (const body of prepared.values()) ask(message("P", body), message("S"));
      areDropped = false;
      if (unnamed !== null && (first?.type === "B" || first?.type === "D")) {
        ask(message("P", unnamed), message("S"));
      }
    },
    dropped(isAskedFor) {
      if (isAskedFor) prepared.clear();
      else areDropped = true;
    },
    leave(ask, next) {
      if (!hasChanged && values.length === 0) return false;
      if (isStale || isUnpredictable || functions.exist(ask)) {
        hasChanged = true;
        isStale = false;
        const names = [...unlisted].map(quoted).join();
        const query = `select name, setting from pg_settings where source = 'session' union all
        select name, current_setting(name, true) from unnest(array[${names}]) name where current_setting(name, true) not in ('', 'none')`;
        values = rowsOf(ask(message("Q", query))).map(([name, value]) => [name ?? "", value ?? ""] as const);
      } else if (next?.key() === JSON.stringify(values)) return true;
      ask(message("Q", "set session authorization postgres; reset role; reset all"));
      return false;
    },
  };
}

/**
 * @param rest the part of a Bind message after the names: format codes, then values encoded as in a DataRow
 */
function parametersOf(rest: Buffer): readonly (string | null)[] {
  return valuesOf(new Fields(rest.subarray(2 + 2 * rest.readInt16BE(0))));
}
