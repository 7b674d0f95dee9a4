/**
 * Replaces the functions of PostgreSQL that need several sessions or real time. Those that cannot work with
 * one session raise an error.
 */
import type { EmscriptenModule } from "./wasm-snapshot.ts";

export const USE_INSTALLED = 'postgres({ server: "installed" })';

/** A virtual folder through which SQL calls JavaScript: looking up the file `/sleep/20` sleeps for 20 ms. */
const FOLDER = "/sleep";

export const SESSION_FUNCTIONS = `
  do $do$ declare f record; begin
    for f in select oid::regprocedure::text as call, prorettype::regtype as result, proname,
        pg_get_function_arguments(oid) as arguments, proname ~ 'advisory' as is_lock
      from pg_proc where proname ~ '^pg_((try_)?advisory_(un)?lock(_shared)?|(cancel|terminate)_backend)$'
    loop
      execute format('alter function %s rename to %I', f.call, f.proname || '_');
      execute format('create function pg_catalog.%I(%s) returns %s language plpgsql as $$ begin
        raise feature_not_supported using message = %L, hint = %L; end $$', f.proname, f.arguments, f.result,
        'this PostgreSQL has one session, so ' ||
          case when f.is_lock then 'advisory locks of sessions would keep nobody out' else 'it cannot signal another' end,
        'Use ' || case when f.is_lock then 'pg_advisory_xact_lock, or ' else '' end || '${USE_INSTALLED}.');
    end loop;
  end $do$;
  alter function pg_sleep rename to pg_sleep_;
  create function pg_catalog.pg_sleep(float8) returns void language plpgsql strict security definer as $$
    declare
      timeout interval := nullif(current_setting('statement_timeout'), '0');
      left_s float8 := extract(epoch from statement_timestamp() + timeout - clock_timestamp());
    begin
      perform pg_stat_file('${FOLDER}/' || 1000 * greatest(0, least($1, left_s, 2e6)));
      if $1 >= left_s then raise query_canceled using message = 'canceling statement due to statement timeout'; end if;
    end $$;
  create or replace function pg_catalog.pg_sleep_for(interval) returns void language sql strict
    as $$ select pg_sleep(extract(epoch from $1)) $$;
  create or replace function pg_catalog.pg_sleep_until(timestamptz) returns void language sql strict
    as $$ select pg_sleep_for($1 - clock_timestamp()) $$;`;

/**
 * Swaps the real session-level advisory lock functions with our stubs that raise an error. Running it again
 * swaps them back.
 */
export const SWAP_LOCKS = `
  do $do$ declare f record; begin
    for f in select proname as name, pg_get_function_identity_arguments(oid) as arguments
      from pg_proc where proname ~ '^pg_(try_)?advisory_(un)?lock(_shared)?$'
    loop
      execute format('alter function %1$s(%2$s) rename to %1$s__; alter function %1$s_(%2$s) rename to %1$s;
        alter function %1$s__(%2$s) rename to %1$s_', f.name, f.arguments);
    end loop;
  end $do$`;

export function offerSleep({ FS }: EmscriptenModule, sleep: (ms: number) => void): void {
  FS.mkdirTree(FOLDER);
  const { node } = FS.lookupPath(FOLDER);
  node.node_ops = {
    ...node.node_ops,
    lookup(folder, name) {
      sleep(Number(name));
      return folder;
    },
  };
}
