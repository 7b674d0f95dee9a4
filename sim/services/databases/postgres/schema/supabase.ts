/**
 * Stubs for the objects that Supabase provides in every database, so that Supabase migrations run on plain
 * PostgreSQL.
 */
import type { Script } from "./script.ts";

/** Extensions that `supabase db pull` lists, and that serve Supabase's own services. */
export const HOSTED_EXTENSION = /\b(?:pg_graphql|supabase_vault|pgsodium|pgjwt|pg_net)\b/;
export const SUPABASE_SCHEMAS: readonly string[] = ["auth", "storage"];
export const SUPABASE_NOTE =
  "added stand-ins for what Supabase provides: auth.users, auth.uid(), auth.role(), auth.jwt(), storage.buckets, storage.objects and the schema extensions";

export const SUPABASE_SQL = `
create schema extensions;
create extension pgcrypto schema extensions;
create extension "uuid-ossp" schema extensions;
alter database postgres set search_path = "$user", public, extensions;
set search_path = "$user", public, extensions;
create publication supabase_realtime;

create schema auth;
create table auth.users (
  id uuid primary key, instance_id uuid, aud text, role text, email text, phone text, encrypted_password text,
  raw_app_meta_data jsonb, raw_user_meta_data jsonb, email_confirmed_at timestamptz, last_sign_in_at timestamptz,
  created_at timestamptz, updated_at timestamptz
);
create function auth.jwt() returns jsonb stable return nullif(current_setting('request.jwt.claims', true), '')::jsonb;
create function auth.uid() returns uuid stable
  return coalesce(nullif(current_setting('request.jwt.claim.sub', true), ''), auth.jwt() ->> 'sub')::uuid;
create function auth.role() returns text stable
  return coalesce(nullif(current_setting('request.jwt.claim.role', true), ''), auth.jwt() ->> 'role');

create schema storage;
create table storage.buckets (
  id text primary key, name text not null, public boolean default false, file_size_limit bigint, allowed_mime_types text[]
);
create table storage.objects (
  id uuid primary key default gen_random_uuid(), bucket_id text references storage.buckets, name text, owner uuid,
  owner_id text, metadata jsonb
);
create function storage.foldername(name text) returns text[] immutable return trim_array(string_to_array(name, '/'), 1);

grant usage on schema public, extensions, auth, storage to anon, authenticated, service_role;
alter default privileges in schema public grant all on tables to anon, authenticated, service_role;
alter default privileges in schema public grant all on sequences to anon, authenticated, service_role;
alter role service_role bypassrls;
`;

/**
 * @param path the schema's path, which counts as Supabase if it is a folder named `supabase` or is inside one
 */
export function needsSupabase(path: string, scripts: readonly Script[]): boolean {
  if (!path.split(/[\\/]/).slice(-3).includes("supabase")) return false;
  const bringsOwn = scripts.some(({ steps }) =>
    steps.some(({ words, sql }) => words[0] === "create" && words[1] === "schema" && /\bauth\b/i.test(sql)),
  );
  return !bringsOwn;
}
