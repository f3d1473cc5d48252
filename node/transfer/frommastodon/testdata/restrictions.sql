-- Adds restrictions of Mastodon, glitch-soc and Hometown to community.sql.
alter table statuses add local_only bool, add members_only bool;
update statuses set local_only = true where id in (111001000000000000, 111005000000000000);
insert into statuses (id, account_id, text, visibility, reblog_of_id, local_only) values
  (111010000000000000, 2, 'Among us', 1, null, true), (111011000000000000, 2, '', 0, 111001000000000000, null);
insert into scheduled_statuses (id, account_id, scheduled_at, params) select id, account, now() + interval '1 day', params::jsonb from (values
  (4, 110000000000000003, '{"text": "Marked", "visibility": "public", "local_only": "true"}'),
  (5, 110000000000000003, '{"text": "An emoji :local_only:", "visibility": "public"}'),
  (6, 110000000000000003, '{"text": "A reply", "visibility": "public", "in_reply_to_id": 111010000000000000}'),
  (8, 110000000000000003, '{"text": "Of a locked account", "visibility": null}'), (9, 2, '{"text": "Private by default"}'),
  (7, 110000000000000005, '{"text": "Frozen"}')) posts (id, account, params);
update users set disabled = true where id = 5;
alter table lists add is_exclusive bool default true;

insert into settings (thing_type, thing_id, var, value) values ('User', 1, 'default_federation', E'--- false\n'), ('User', 1, 'norss', E'--- true\n'),
  ('User', 2, 'default_privacy', E'--- public\n');
alter table users add settings text;
update users set settings = '{"default_privacy": "private", "hide_likes": true}' where id = 2;
insert into settings (var, value) values ('profile_directory', E'--- false\n...\n'), ('trends', E'--- false\n'), ('local_live_feed_access', E'--- disabled\n'), ('secret_mode', 'hunter2');
create table circles (id bigint);
insert into tags (id, name, usable) values (2, 'coffee', false);
insert into domain_allows (domain) values ('sub.bad.example');

alter table user_roles add require_2fa bool;
insert into user_roles (id, name, permissions, require_2fa) values (1, 'Moderator', 1308, false), (4, 'Settings and roles', 132444, false), (5, 'Guarded', 1, true);
update users set role_id = case id when 3 then 1 when 4 then 4 else 5 end where id in (1, 3, 4);

-- Pairs of rows with one URI. The time is also that of the block of another domain.
insert into accounts (id, username, domain, uri, suspended_at, silenced_at, locked) values
  (201, 'first', 'far.example', 'https://far.example/a', '2023-01-01', null, false), (202, 'First', 'far.example', 'https://far.example/a', null, null, false),
  (203, 'last', 'far.example', 'https://far.example/b', null, null, false), (204, 'Last', 'far.example', 'https://far.example/b', '2023-01-01', null, false),
  (205, 'loud', 'far.example', 'https://far.example/c', null, '2023-02-01', false), (206, 'Loud', 'far.example', 'https://far.example/c', null, null, true);
