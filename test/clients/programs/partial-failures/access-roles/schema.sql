create table roles (
  id serial primary key,
  name text not null,
  description text not null default ''
);
create table grants (
  role_id int not null references roles on delete cascade,
  permission text not null,
  primary key (role_id, permission)
);
create table members (
  id serial primary key,
  role_id int not null references roles on delete cascade,
  email text not null
);
