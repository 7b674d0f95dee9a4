create table pages (
  id int auto_increment primary key,
  title varchar(200) not null,
  body text not null
);
create table activity_log (
  id int auto_increment primary key,
  action varchar(30) not null,
  page_id int not null,
  at timestamp not null default current_timestamp
);
