create table lists (
  id int auto_increment primary key,
  name varchar(100) not null
);
create table imports (
  id int auto_increment primary key,
  list_id int not null,
  contacts mediumtext not null,
  status varchar(20) not null default 'queued',
  created_at timestamp not null default current_timestamp,
  foreign key (list_id) references lists (id)
);
create table contacts (
  id int auto_increment primary key,
  list_id int not null,
  name varchar(100) not null,
  email varchar(255) not null,
  foreign key (list_id) references lists (id)
);
