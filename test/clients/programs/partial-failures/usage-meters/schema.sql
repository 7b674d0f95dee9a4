create table meters (
  id int auto_increment primary key,
  name varchar(100) not null,
  unit varchar(20) not null
);
create table readings (
  id char(36) primary key,
  meter_id int not null,
  customer varchar(100) not null,
  quantity int not null,
  recorded_at datetime(3) not null,
  foreign key (meter_id) references meters (id)
);
