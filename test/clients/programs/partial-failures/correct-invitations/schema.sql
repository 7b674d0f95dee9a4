create table teams (
  id serial primary key,
  name text not null
);
create table invitations (
  id serial primary key,
  team_id int not null references teams,
  email text not null,
  status text not null default 'open',
  unique (team_id, email)
);
create table outbox (
  id uuid primary key default gen_random_uuid(),
  recipient text not null,
  subject text not null,
  attempts int not null default 0,
  due_at timestamptz not null default now(),
  sent_at timestamptz
);
