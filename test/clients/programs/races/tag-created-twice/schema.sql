create table links (
  id serial primary key,
  code text not null unique,
  long_url text not null,
  created_at timestamptz not null default now()
);
create table tags (id serial primary key, name text not null unique);
create table link_tags (
  link_id int not null references links on delete cascade,
  tag_id int not null references tags,
  primary key (link_id, tag_id)
);
