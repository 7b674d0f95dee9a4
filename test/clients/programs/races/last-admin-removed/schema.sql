create table orgs (
  id int auto_increment primary key,
  name varchar(100) not null,
  created_at timestamp not null default current_timestamp
);
create table members (
  id int auto_increment primary key,
  org_id int not null,
  email varchar(255) not null,
  role enum('admin', 'member') not null,
  unique (org_id, email),
  foreign key (org_id) references orgs (id)
);
create table audit_log (
  id int auto_increment primary key,
  org_id int not null,
  action varchar(32) not null,
  email varchar(255) not null,
  created_at timestamp not null default current_timestamp
);
