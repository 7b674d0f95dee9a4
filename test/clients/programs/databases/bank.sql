create table account (id int primary key, balance int not null default 0);
create table transfer (id varchar(20) primary key, at datetime(6) default now(6), token text);
insert into account (id) values (1), (2), (3);

DELIMITER $$
create trigger stamp before insert on transfer for each row begin
  set new.token = concat(uuid(), " ", rand());
end$$
DELIMITER ;
-- The end of a dump.
