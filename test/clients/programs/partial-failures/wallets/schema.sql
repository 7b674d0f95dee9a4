create table wallets (
  id serial primary key,
  owner text not null,
  balance_cents bigint not null default 0 check (balance_cents >= 0)
);
create table entries (
  id serial primary key,
  wallet_id int not null references wallets,
  amount_cents int not null,
  memo text not null,
  created_at timestamptz not null default now()
);
create table idempotency_keys (
  key text primary key,
  request text not null,
  response json,
  created_at timestamptz not null default now()
);
