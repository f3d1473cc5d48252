-- Fills the tables of mastodon-4.1.sql with a community at old.example. The setting grapevine.posts is the number of its posts. For every
-- 100 of them there is an account, a fifth of which are members, and there are 10 follows, 20 likes and 10 notifications. Of the posts,
-- half are by other servers, a fifth are replies with a mention, a tenth have a hashtag, and one in 20 is a repost.
create function posts() returns int immutable return current_setting('grapevine.posts')::int;
create function time_of(n int) returns timestamp immutable return timestamp '2023-01-01' + n * interval '61.003 s';
create function number(n int) returns bigint immutable return (1672531200000 + n * 61003::bigint) * 65536 + n % 65536;
create function member(n int) returns bigint immutable return number(n % (posts() / 500) * 5 + 1);
create function stranger(n int) returns bigint immutable return number(n % (posts() / 500) * 5 + 2 + n / 7 % 4);

insert into accounts (id, created_at, username, domain, uri, inbox_url, display_name, note)
  select number(n), time_of(n), 'account' || n, domain, coalesce('https://' || domain || '/users/account' || n, ''), 'https://' || domain || '/inbox', 'Account ' || n, repeat('About me. ', 10)
  from generate_series(1, posts() / 100) n, lateral (select case when n % 5 <> 1 then 'server' || n % 200 || '.example' end as domain) d;
insert into users (account_id, email, encrypted_password)
  select id, username || '@mail.example', '$2a$04$' || repeat('a', 53) from accounts where domain is null;
insert into follows (account_id, target_account_id)
  select distinct member(n), case when n % 2 = 0 then member(n / 211 + n + 1) else stranger(n / 211 + n) end from generate_series(1, posts() / 10) n;
delete from follows where account_id = target_account_id;

insert into statuses (id, created_at, account_id, local, uri, language, text, in_reply_to_id, reblog_of_id)
  select number(n), time_of(n), a.id, a.domain is null, a.uri || '/statuses/' || n, 'en',
    case when n % 20 = 7 then '' when a.domain is null then words else '<p>' || words || '</p>' end,
    case when n % 5 = 0 then number(n - 1) end, case when n % 20 = 7 then number(n - 3) end
  from generate_series(1, posts()) n join accounts a on a.id = case when n % 2 = 0 then member(n / 2) else stranger(n / 2) end,
    lateral (select 'Post ' || n || ' ' || repeat('has a few ordinary words ', 1 + n % 9) || case when n % 10 = 2 then '#tag' || n % 997 else '' end as words) w;
insert into mentions (status_id, account_id) select s.id, p.account_id from statuses s join statuses p on p.id = s.in_reply_to_id order by 1;
insert into favourites (created_at, account_id, status_id)
  select time_of(n), case when n % 2 = 0 then member(n / 3) else stranger(n / 3) end, number(n * 5 - 2) from generate_series(1, posts() / 5) n;
insert into notifications (created_at, type, activity_type, activity_id, account_id, from_account_id)
  select f.created_at, 'favourite', 'Favourite', f.id, s.account_id, f.account_id from favourites f join statuses s on s.id = f.status_id where s.local order by f.id;

-- For each of those posts, the setting grapevine.unread adds so many of other servers that concern no member.
insert into statuses (id, created_at, account_id, local, uri, text)
  select number(n) + k * 65536, time_of(n), a.id, false, a.uri || '/statuses/' || n || '-' || k, '<p>' || repeat('a few ordinary words ', 1 + n % 9) || '</p>'
  from generate_series(1, posts()) n cross join generate_series(1, current_setting('grapevine.unread', true)::int) k join accounts a on a.id = stranger(n + k) order by 1;
analyze;
