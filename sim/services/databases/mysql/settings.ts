/**
 * Reads a MariaDB or MySQL server's version and settings, and defines which settings the simulator copies.
 */
import { names, type ServerProfile, type SettingRules, settingsOf } from "../../backends/settings/profile.ts";
import { versionIn } from "../../backends/settings/versions.ts";

/** Runs a query. Resolves with no rows if the server rejects it. */
type Select = (sql: string) => Promise<string[][]>;

export const MYSQL_RULES: SettingRules = {
  atStart:
    names(`innodb_rollback_on_timeout innodb_autoinc_lock_mode innodb_ft_min_token_size innodb_ft_max_token_size
    innodb_ft_enable_stopword ft_min_word_len ft_max_word_len explicit_defaults_for_timestamp`),
  afterLoad:
    names(`transaction_isolation autocommit sql_mode old_mode default_time_zone character_set_server collation_server
    innodb_snapshot_isolation innodb_deadlock_detect innodb_strict_mode innodb_table_locks innodb_flush_log_at_trx_commit
    innodb_flush_log_at_timeout innodb_lock_wait_timeout lock_wait_timeout wait_timeout interactive_timeout net_read_timeout
    net_write_timeout idle_*transaction_timeout max_statement_time max_execution_time max_connections max_allowed_packet
    max_prepared_stmt_count max_sp_recursion_depth max_recursive_iterations cte_max_recursion_depth max_sort_length
    auto_increment_increment auto_increment_offset group_concat_max_len div_precision_increment default_week_format lc_time_names
    default_storage_engine default_regex_flags block_encryption_mode`),
  operational:
    names(`*version* have_* hostname port *_port *socket *bind_address server_*id skip_* *dir *_file *_path *filename
    secure_* *ssl* *tls* *password* *authentication* auto_generate_certs mysqlx* report_* log_* *_log *_log_* *_logs_* *binlog*
    long_query_time *gtid* *slave* replica* rpl_* wsrep_* performance_schema* *_cache* *buffer* *thread* *open_files* aria_* myisam_*
    innodb_doublewrite* innodb_flush_* innodb_*io innodb_io_* innodb_purge_* innodb_undo_* innodb_page_cleaners temptable_*
    character_set_* collation_* lower_case_file_system time_zone system_time_zone tx_isolation build_id`),
};

const CHANGED = {
  MariaDB: `select lower(variable_name) from information_schema.system_variables
    where global_value_origin not in ('COMPILE-TIME', 'AUTO')`,
  MySQL: "select variable_name from performance_schema.variables_info where variable_source <> 'COMPILED'",
};
/**
 * Selects the current UTC offset. The simulated server has no time zone tables, so it cannot use a zone name.
 */
const OFFSET = "select time_format(timediff(now(), utc_timestamp()), '%H:%i')";
/**
 * The smallest `max_allowed_packet` that we apply, since the simulator's own statements that restore rows
 * must fit in a packet.
 */
const PACKET_BYTES_MIN = 2 ** 20;

/** Reads the server's version and settings. The session must still be using the server's time zone. */
export async function mysqlProfile(select: Select): Promise<ServerProfile> {
  const all = Object.fromEntries(await select("show global variables")) as Record<string, string>;
  const [[version = ""] = []] = await select("select version()");
  const product = version.includes("MariaDB") ? "MariaDB" : "MySQL";
  const [[offset = "00:00"] = []] = await select(OFFSET);
  const isolation = all["transaction_isolation"] ?? all["tx_isolation"];
  const zone = all[all["time_zone"] === "SYSTEM" ? "system_time_zone" : "time_zone"] ?? "UTC";
  const settings = settingsOf(
    MYSQL_RULES,
    Object.entries({
      ...all,
      ...(isolation !== undefined && { transaction_isolation: isolation }),
      ...(all["event_scheduler"] === "DISABLED" && { event_scheduler: "OFF" }),
      default_time_zone: offset.replace(/^\b/, "+"),
    }),
  );
  const changed = (await select(CHANGED[product])).flat();
  return {
    product,
    version: versionIn(version),
    settings,
    changed: changed.length === 0 ? undefined : changed.filter((name) => name in settings),
    traits: {
      "time zone rules": /^(?:UTC$|[+-])/.test(zone) ? "a fixed offset" : zone,
      privileges: privilegesIn((await select("show grants")).flat()),
    },
    isRestricted: isolation === undefined,
  };
}

/**
 * Summarizes `SHOW GRANTS`, which is empty without access control. Each grant's end is dropped, as it may
 * hold a password hash.
 */
function privilegesIn(grants: readonly string[]): string {
  const granted = grants.flatMap((grant) => /^GRANT (?!USAGE |PROXY )(.+?) TO /.exec(grant)?.[1] ?? []);
  const hasAll = granted.some((each) =>
    /^(?:ALL PRIVILEGES|SELECT, INSERT, UPDATE, DELETE, CREATE, DROP,.* ALTER,.*) ON \S+\.\*$/.test(each),
  );
  return hasAll || grants.length === 0 ? "all" : granted.join("; ");
}

/**
 * Returns the `SET` statement, or undefined to skip the setting. @param value has no apostrophe or backslash:
 * see `isSensitive`
 */
export function mysqlAssignment(name: string, value: string, isSameProduct: boolean): string | undefined {
  // MariaDB and MySQL interpret some SQL modes differently. The portable modes are applied through the copy's
  // `config`.
  if (name === "sql_mode" && !isSameProduct) return undefined;
  if (name === "max_allowed_packet" && Number(value) < PACKET_BYTES_MIN) return undefined;
  if (name === "transaction_isolation")
    return `set global transaction isolation level ${value.replace("-", " ")}`;
  return `set global ${name === "default_time_zone" ? "time_zone" : name} = ${/^[\d.]+$/.test(value) ? value : `'${value}'`}`;
}
