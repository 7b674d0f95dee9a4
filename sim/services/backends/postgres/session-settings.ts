/** What a client of the database has for itself, though all of them share one session: its settings, and the statements that it has prepared. */
import { message, type Message, quoted, rowsOf, textsOf } from "../../wire/postgres.ts";

export type Ask = (...messages: readonly Uint8Array[]) => readonly Message[];

export interface SessionSettings {
  /** Those that its connection began with. */
  readonly initial: readonly (readonly [name: string, value: string])[];
  /** The names of its statements, as the database knows them. */
  readonly statements: ReadonlySet<string>;
  /** A message with the names that only this session has. */
  renamed(type: string, body: Buffer): Buffer;
  /** An answer with the names that the client has given. */
  forClient(type: string, body: Buffer): Buffer;
  /** Looks whether anything has become of its settings. */
  note(asked: readonly Message[], answer: readonly Message[]): void;
  /**
   * Puts its settings in force.
   *
   * @param next what it is about to ask: it may be about the statement without a name, which others have replaced
   * @param areKept whether `leave` has kept them in force for it
   */
  enter(ask: Ask, next: readonly Message[], areKept?: boolean): void;
  /** The database has dropped all prepared statements. It gets them again in this session's next turn, unless this session has asked for that. */
  dropped(isAskedFor: boolean): void;
  /** Equal for sessions with the same settings, as those of one pool. */
  key(): string;
  /**
   * Remembers them, and takes them back unless the next session has the same.
   *
   * @returns whether they stay in force
   */
  leave(ask: Ask, next?: SessionSettings): boolean;
}

/** What a connection begins with and what is no setting. */
const OTHERS: ReadonlySet<string> = new Set(["user", "database", "replication", "options", ""]);

/** Names with a dot are those of settings that a client makes up, as for the policies of its tables. */
const MADE_UP = /\bset\s+(?:session\s+)?([\w"]+\.[\w".]+)\s*(?:=|to\b)|\bset_config\s*\(\s*'(\w+\.[\w.]+)'/gi;
/** The name of a setting may be a parameter of the statement. */
const NAMED_BY_PARAMETER = /\bset_config\s*\(\s*\$(\d+)/gi;

/** The command tags of statements that can change a setting. */
const CHANGING: ReadonlySet<string> = new Set(["SET\0", "RESET\0", "DISCARD ALL\0", "DO\0"]);
/** So can a function of the user's. Looking for one is much cheaper than reading `pg_settings`. */
const CHANGING_FUNCTIONS = `select 1 from pg_catalog.pg_proc where oid >= 16384
  and (replace(lower(prosrc), 'current_setting', '') like '%set%' or prosqlbody is not null) limit 1`;

/** The command tags of statements that define no function. */
const PLAIN =
  /^(?:SELECT|INSERT|UPDATE|DELETE|MERGE|BEGIN|START|COMMIT|ROLLBACK|SAVEPOINT|RELEASE|SET|SHOW)\b/;

/** Whether the database has a function that may change a setting. It is asked again only when that may have changed. */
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

/** @param first what its connection began with: names and values in turn */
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
  /** Whether it has done so in this turn. */
  let isStale = false;
  /** Whether it may do so at any time without a sign, as with a prepared `set_config`. */
  let isUnpredictable = false;
  /** Those that PostgreSQL has in no list. */
  const unlisted = new Set([
    "session_authorization",
    "role",
    ...values.map(([name]) => name).filter((name) => name.includes(".")),
  ]);
  /** For each statement, the numbers of the parameters that name a setting. */
  const naming = new Map<string, readonly number[]>();
  let unnamed: Buffer | null = null;
  /** The messages that have prepared its statements, by their names. */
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

/** @param rest of a message that binds a statement, after the names: the formats, and then the values as in a row */
function parametersOf(rest: Buffer): readonly (string | null)[] {
  return rowsOf([{ type: "D", body: rest.subarray(2 + 2 * rest.readInt16BE(0)) }])[0] ?? [];
}
