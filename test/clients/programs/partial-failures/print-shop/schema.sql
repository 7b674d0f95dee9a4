create table products (
  id int auto_increment primary key,
  title varchar(200) not null,
  priceCents int not null,
  createdAt datetime not null,
  updatedAt datetime not null
);
create table orders (
  id int auto_increment primary key,
  reference char(36) not null unique,
  productId int not null,
  quantity int not null,
  totalCents int not null,
  email varchar(255) not null,
  paymentMethod varchar(255) not null,
  chargeId varchar(255),
  status varchar(20) not null,
  createdAt datetime not null,
  updatedAt datetime not null,
  foreign key (productId) references products (id)
);
