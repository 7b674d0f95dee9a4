/**
 * Reads a PostgreSQL or PGlite database's version and settings, and defines which settings the simulator
 * copies.
 */
import type { SettingsTarget } from "../../backends/settings/match-settings.ts";
import {
  applicable,
  names,
  type ServerProfile,
  type SettingRules,
  type Settings,
  settingsOf,
} from "../../backends/settings/profile.ts";
import { versionIn } from "../../backends/settings/versions.ts";
import { quoted } from "../sql/quoting.ts";

type Select = (sql: string) => Promise<string[][]>;

const RULES: SettingRules = {
  atStart:
    names(`max_connections superuser_reserved_connections max_prepared_transactions max_locks_per_transaction
    max_pred_locks_per_transaction max_pred_locks_per_relation max_pred_locks_per_page track_commit_timestamp`),
  // Planner settings are included because they affect row order, and what a serializable transaction locks.
  afterLoad:
    names(`*.* statement_timeout lock_timeout transaction_timeout idle_*_timeout deadlock_timeout default_transaction_*
    synchronous_commit bytea_output extra_float_digits xmlbinary xmloption array_nulls backslash_quote transform_null_equals
    row_security lo_compat_privileges check_function_bodies client_min_messages gin_fuzzy_search_limit temp_file_limit
    timezone_abbreviations lc_monetary lc_numeric lc_time enable_* *_page_cost cpu_*_cost plan_cache_mode work_mem`),
  operational:
    names(`application_name client_encoding transaction_* server_version* lc_collate lc_ctype cluster_name port
    listen_addresses unix_socket_* tcp_* ssl* krb_* password_encryption authentication_timeout *_file *_directory* *_path
    log_* logging_* syslog_* debug_* track_* compute_query_id update_process_title *vacuum* bgwriter_* checkpoint_* *wal_*
    fsync full_page_writes data_checksums archive_* recovery_* restore_command primary_* hot_standby* *_replication_slots *_workers*
    max_worker_processes jit* *_buffers *_mem *shared_memory* huge_page* effective_* *io_* *_flush_after max_stack_depth
    num_os_semaphores max_files_per_process default_statistics_target`),
};
/**
 * The cap on a recorded `max_connections`, because each allowed connection costs shared memory at every
 * server start.
 */
const CONNECTIONS_MAX = 1000;
export const CTYPE = "letter case (ctype)";

/**
 * Selects all settings. Locales that act like `C`, such as `C.UTF-8` or English for messages, are normalized
 * to `C`.
 */
const settingsQuery = (column: string): string => `select name,
    case when name ~ '^lc_' and ${column} ~ '^(C|POSIX)([.]|$)' or name = 'lc_messages' and ${column} ~ '^(en|$)' then 'C'
      else concat(${column}, case when unit !~ '^[0-9]' and ${column} !~ '^-' then unit end) end,
    ${column} is distinct from boot_val
  from pg_settings where name !~ '[.]'`;
/** Builds a query for custom settings. `pg_settings` does not list them, so they are requested by name. */
const customQuery = (custom: readonly string[]): string => `select name, current_setting(name, true), true
  from unnest(array[${custom.map(quoted).join()}]::text[]) name where current_setting(name, true) is not null`;

/** SQL that reports the database's case conversion and sort order. `chr(201)` is "É". */
const TEXT_TRAITS = `select '${CTYPE}', case when case when to_json(d) ->> 'datlocprovider' = 'i' or encoding <> pg_char_to_encoding('UTF8')
      then datctype not in ('C', 'POSIX') else lower(capital) <> capital end then 'Unicode' else 'ASCII' end
    from pg_database d, chr(case when encoding = pg_char_to_encoding('UTF8') then 201 else 69 end) capital where datname = current_database()
  union all select 'sort order', string_agg(word, ' < ' order by word) from unnest(array['ab', 'a-c', 'B', '9', '10']) word`;

const held = (kind: string, object: string, privileges: string): string =>
  `(select coalesce(string_agg(privilege, ' '), 'none') from unnest('{${privileges}}'::text[]) privilege
    where has_${kind}_privilege(login.oid, ${object}, privilege))`;
const privilegesQuery = (
  role: string,
): string => `with login as (select * from pg_roles where rolname = ${quoted(role)}),
    own as (select oid, nspname from pg_namespace where nspname !~ '^pg_' and nspname <> 'information_schema')
  select 'role attributes', case when rolsuper then 'SUPERUSER' else concat_ws(' ', 'NOSUPERUSER', case when rolcreatedb then 'CREATEDB' end,
    case when rolcreaterole then 'CREATEROLE' end, case when rolbypassrls then 'BYPASSRLS' end) end from login
  union all select 'privileges on the database', ${held("database", "current_database()", "CREATE,TEMPORARY")} from login
  union all select format('privileges on schema %I', nspname), ${held("schema", "own.oid", "USAGE,CREATE")} from login, own
  union all select format('privileges on %I.%I', nspname, relname), ${held("table", "c.oid", "SELECT,INSERT,UPDATE,DELETE,TRUNCATE")}
    from login, own join pg_class c on relnamespace = own.oid where relkind in ('r', 'p', 'v', 'm') and not relispartition
      and not exists (select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e')`;

interface ProfileOptions {
  /** The role with which the service logs in. */
  readonly role: string;
  /** The names of the custom settings to look for. */
  readonly custom: readonly string[];
  /**
   * The `pg_settings` column with the values that a client would get. `reset_val` is the value at the start
   * of the session.
   */
  readonly column: "setting" | "reset_val";
}

export async function postgresProfile(
  select: Select,
  { role, custom, column }: ProfileOptions,
): Promise<ServerProfile> {
  const rows = await select(`${settingsQuery(column)}; ${customQuery(custom)}`);
  const settings = settingsOf(RULES, rows);
  return {
    product: "PostgreSQL",
    version: versionIn((await select("show server_version"))[0]?.[0]),
    settings,
    changed: rows.flatMap(([name = "", , isChanged]) => (isChanged === "t" && name in settings ? name : [])),
    traits: Object.fromEntries(await select(`${TEXT_TRAITS}; ${privilegesQuery(role)}`)) as Settings,
  };
}

export function postgresStartSettings(recorded: ServerProfile | undefined): Settings {
  const settings = applicable(recorded, RULES.atStart);
  const isTooLarge = Number(settings["max_connections"]) > CONNECTIONS_MAX;
  return isTooLarge ? { ...settings, max_connections: String(CONNECTIONS_MAX) } : settings;
}

/** @param select must run its statements as if in a new session */
export function postgresTarget(
  select: Select,
  { role, ...target }: Pick<SettingsTarget, "name" | "recorded" | "overridden"> & { readonly role: string },
): SettingsTarget {
  const { settings, changed = [] } = target.recorded;
  const custom = Object.keys(settings).filter((name) => name.includes("."));
  return {
    ...target,
    rules: RULES,
    read: () => postgresProfile(select, { role, custom, column: "setting" }),
    async set(name, value) {
      // Keep the simulator's short `deadlock_timeout` unless the user changed the setting, so that clients
      // see deadlocks before they time out.
      if (name === "deadlock_timeout" && !changed.includes(name)) return;
      const statement = `format('alter database %I set %I to %L', current_database(), ${quoted(name)}, ${quoted(value)})`;
      await select(`set transaction read write; do ${quoted(`begin execute ${statement}; end`)}`);
    },
  };
}
