create table orders (id text primary key, amount int);
