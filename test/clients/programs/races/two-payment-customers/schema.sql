create table accounts (
  id serial primary key,
  email text not null,
  customer_id text,
  created_at timestamptz not null default now()
);
create table purchases (
  id serial primary key,
  account_id int not null references accounts,
  amount_cents int not null,
  payment_id text not null,
  created_at timestamptz not null default now()
);
