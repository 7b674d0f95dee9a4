create table boards (
  id serial primary key,
  title text not null
);
create table tasks (
  id serial primary key,
  board_id int not null references boards on delete cascade,
  title text not null,
  stage text not null,
  position int not null
);
