create table users (
  id serial primary key,
  email text not null unique,
  password_hash text not null,
  last_seen_at timestamptz,
  created_at timestamptz not null default now()
);
create table bookmarks (
  id serial primary key,
  user_id int not null references users,
  title text not null,
  url text not null,
  created_at timestamptz not null default now()
);
