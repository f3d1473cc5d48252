-- Changes mastodon-4.1.sql and community.sql as far as a takeover notices that the server has been upgraded to 4.7.
-- The authenticator's secret was encrypted by Active Record.
insert into schema_migrations values ('20260812154114');
alter table accounts add id_scheme int default 0, add indexable bool, add following_url varchar, add requested_deletion_at timestamp;
update accounts set id_scheme = 1 where username = 'bob';
create table keypairs (id bigserial primary key, account_id bigint, expires_at timestamp, local_fragment varchar, private_key varchar, public_key varchar,
  revoked bool default false, type int default 0, uri varchar);
insert into keypairs (account_id, local_fragment, private_key, public_key, uri)
  select id, case when domain is null then '#key-1' end, private_key, public_key, uri || '#main-key' from accounts;
update accounts set private_key = null, public_key = '';
alter table users drop encrypted_otp_secret, drop encrypted_otp_secret_iv, drop encrypted_otp_secret_salt, add otp_secret varchar, add settings text;
update users set settings = '{"default_privacy": "unlisted"}',
  otp_secret = '{"p":"lTlGCylVr2Q4gKZHagtJT+UHoc12Nsh3b5Z1RvbH/Zo=","h":{"iv":"IzeY5D1Ef/HY5eRy","at":"Lk9gFR3R/ygmuyj1msTWEA=="}}' where id = 3;
alter table settings drop thing_id, drop thing_type;
alter table statuses add quote_approval_policy int default 131072;
create table quotes (id bigserial primary key, approval_uri varchar, quoted_status_id bigint, state int, status_id bigint,
  account_id bigint, quoted_account_id bigint, created_at timestamp);
insert into quotes (status_id, quoted_status_id, state) values (111008000000000003, 111003000000000000, 1), (111008000000000001, 111003000000000000, 0);
alter table lists add exclusive bool default true;
alter table notifications add filtered bool;
alter table web_push_subscriptions add standard bool;
create table notification_policies (id bigserial primary key, account_id bigint, for_limited_accounts int, for_new_accounts int, for_not_followers int,
  for_not_following int, for_private_mentions int);
insert into notification_policies (account_id, for_not_following, for_new_accounts) values (110000000000000003, 2, 1);
create table status_stats (id bigserial primary key, status_id bigint, untrusted_favourites_count bigint, untrusted_reblogs_count bigint);
insert into status_stats (status_id, untrusted_favourites_count) values (111008000000000002, 40);
