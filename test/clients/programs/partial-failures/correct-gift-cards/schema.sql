create table payments (
  id uuid primary key,
  amount_cents int not null,
  source text not null,
  state text not null default 'started',
  created_at timestamptz not null default now()
);
create table gift_cards (
  id serial primary key,
  payment_id uuid not null unique references payments,
  charge_id text not null,
  recipient text not null,
  message text not null,
  amount_cents int not null
);
