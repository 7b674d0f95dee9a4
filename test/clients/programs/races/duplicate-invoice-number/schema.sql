create table orders (
  id int auto_increment primary key,
  email varchar(255) not null,
  totalCents int not null,
  invoicedAt datetime,
  createdAt datetime not null,
  updatedAt datetime not null
);
create table invoices (
  id int auto_increment primary key,
  orderId int not null,
  number int not null,
  totalCents int not null,
  createdAt datetime not null,
  updatedAt datetime not null,
  foreign key (orderId) references orders (id)
);
create table counters (name varchar(32) primary key, value int not null);
insert into counters values ('invoice', 0);
