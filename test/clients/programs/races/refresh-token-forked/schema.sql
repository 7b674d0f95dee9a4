create table if not exists users (
  id integer primary key,
  email text not null unique,
  password_hash text not null,
  created_at text not null default current_timestamp
);
create table if not exists refresh_tokens (
  id text primary key,
  user_id integer not null references users,
  secret_hash text not null,
  expires_at text not null default (datetime('now', '+30 days')),
  revoked_at text
);
