create table tickets (
  id serial primary key,
  subject text not null,
  requester text not null,
  priority text not null,
  status text not null default 'open',
  reply_count int not null default 0,
  created_at timestamptz not null default now()
);
create table replies (
  id serial primary key,
  ticket_id int not null references tickets on delete cascade,
  author text not null,
  body text not null,
  created_at timestamptz not null default now()
);
