-- Ages any Mastodon's database: it adds duplicates, orphans, nulls, odd types, and amounts above our limits. The setting grapevine.seed decides where.
-- Afterwards, "call tidy()" removes some of that again, as Mastodon's maintenance does.
select setseed(sin(current_setting('grapevine.seed')::float));
set max_parallel_workers_per_gather = 0;

-- some_of returns up to n random IDs. rows is what follows FROM.
create function some_of(rows text, n int) returns setof bigint language plpgsql as $$ begin
  return query execute format('select id::bigint from (select id from %s order by id) r where id > 0 order by random() limit %s', rows, n);
end $$;
create function one_of(rows text) returns bigint return (select some_of(rows, 1));
create function a_member() returns bigint return one_of('accounts where id in (select account_id from users)');
create function a_stranger() returns bigint return one_of('accounts where domain is not null');
create function a_post() returns bigint return one_of('statuses where reblog_of_id is null and deleted_at is null');
create function any_of(variadic choices text[]) returns text return choices[1 + floor(random() * cardinality(choices))];

-- add inserts a row with a new ID. Its other columns are those in changes, and else those of the row original.
create function add(name text, changes jsonb, original bigint = 0) returns bigint language plpgsql as $$ declare added bigint; begin
  execute format($q$insert into %1$I select * from jsonb_populate_record(null::%1$I, coalesce((select to_jsonb(r) from %1$I r where id = $2), '{"created_at": "2023-05-01"}')
    || jsonb_build_object('id', (select greatest(max(id), 1000) + 1 from %1$I)) || $1) returning id$q$, name) into added using changes, original;
  return added;
end $$;
create function relate(name text, account bigint, target bigint, more jsonb = '{}') returns bigint
  return add(name, jsonb_build_object('account_id', account, 'target_account_id', target) || more);
create function add_post(author bigint, more jsonb = '{}') returns bigint
  return add('statuses', (select jsonb_build_object('account_id', id, 'text', 'Aged', 'visibility', 0, 'local', domain is null,
    'uri', nullif(uri, '') || '/' || random()) from accounts where id = author) || more);
create procedure change(name text, assignments text, condition text = 'true') language plpgsql as $$ begin
  execute format('update %I set %s where id = $1', name, assignments) using one_of(name || ' where ' || condition);
end $$;
create view aged_columns as select table_name::text as name, column_name::text as col, data_type as type from information_schema.columns
  where table_schema = 'public' and table_name in (select table_name from information_schema.columns where column_name = 'id') order by 1, 2;

do $$ declare a bigint; b bigint; twin bigint; post bigint; n bigint; c record; begin
  -- Years of moderation.
  for i in 1..4 loop
    a = a_member();
    n = relate('account_warnings', a_member(), a, jsonb_build_object('action', any_of('0', '1000', '1500', '3000', '4000', '7'), 'overruled_at', any_of(null, '2023-06-01')));
    perform add('appeals', jsonb_build_object('account_id', a, 'account_warning_id', n, 'text', 'Sorry.', 'rejected_at', any_of(null, '2023-06-01'))),
      add('admin_action_logs', jsonb_build_object('account_id', a_member(), 'action', any_of('suspend', 'destroy', ''), 'target_type', any_of('Account', 'DomainBlock'), 'target_id', a)),
      add('ip_blocks', jsonb_build_object('ip', any_of('203.0.113.7', '203.0.113.9/24', '2001:db8::/32'), 'severity', any_of('5000', '5500', '9999'))),
      add('email_domain_blocks', jsonb_build_object('domain', any_of('spam.example', 'Spam.Example.', '203.0.113.7', 'no domain'))),
      add('canonical_email_blocks', jsonb_build_object('canonical_email_hash', any_of(repeat('a', 64), 'short'))),
      add('domain_blocks', jsonb_build_object('domain', any_of('worse.example', 'WORSE.example', '*.example/', 'bücher.example'), 'severity', any_of('0', '1', '2', '9'))),
      add('tombstones', jsonb_build_object('account_id', a_stranger(), 'uri', any_of('https://far.example/removed', 'tag:far.example,2017:1'), 'by_moderator', true)),
      add('relays', jsonb_build_object('inbox_url', any_of('https://relay.example/inbox', 'relay'), 'state', any_of('0', '2'))),
      add('tags', jsonb_build_object('name', any_of('scandal', 'Scandal', 'scandál', '2019', ''), 'trendable', false)),
      add('account_statuses_cleanup_policies', jsonb_build_object('account_id', a, 'enabled', random() < 0.5, 'min_status_age', any_of('2000000000', '-1')));
  end loop;

  -- Duplicates, which a corrupt index lets in.
  for b in select some_of('accounts where domain is not null', 2) loop
    twin = add('accounts', '{}', b);
    a = a_member();
    post = add_post(b);
    n = add('statuses', jsonb_build_object('account_id', twin), post);
    perform relate('follows', a, b), relate('follows', a, twin), relate('follows', twin, a), relate('mutes', a, b), relate('mutes', a, twin),
      add('favourites', jsonb_build_object('account_id', a, 'status_id', n)), add_post(a, jsonb_build_object('reblog_of_id', n)), add_post(a, jsonb_build_object('in_reply_to_id', n));
  end loop;
  for i in 1..3 loop
    a = a_member();
    twin = add('accounts', (select jsonb_build_object('username', any_of(username, upper(username), username || '.é'), 'avatar_file_name', null) from accounts where id = a), a);
    if i > 1 then
      perform add('users', jsonb_build_object('account_id', twin), (select min(id) from users where account_id = a));
    end if;
    perform relate('reports', a, twin, jsonb_build_object('status_ids', array[add_post(twin)])), relate('follows', twin, a);
  end loop;
  for c in select distinct name from aged_columns where name <> 'accounts' order by 1 loop
    perform add(c.name, '{}', id) from some_of(c.name, (random() * 2)::int) id;
  end loop;

  -- Contradictions.
  a = a_member();
  b = any_of(a_member()::text, a_stranger()::text);
  perform relate('follows', a, b), relate('follows', b, a), relate('follow_requests', a, b), relate('blocks', b, a), relate('follows', a, a);
  call change('statuses', 'in_reply_to_id = id');
  call change('accounts', 'moved_to_account_id = id');
  call change('statuses', 'deleted_at = created_at');

  -- Odd types and values.
  perform add('scheduled_statuses', jsonb_build_object('account_id', a_member(), 'scheduled_at', now() + interval '9 days', 'params', params::jsonb))
    from unnest(array['{"text": "When?", "poll": {"options": [2025, 2026], "expires_in": "300"}}', '{"text": 7, "media_ids": "x"}', '{"poll": ""}', '[]', '"text"']) params;
  call change('accounts', $q$also_known_as = any_of('{{a,b}}', '{NULL}')::varchar[]$q$);
  call change('accounts', $q$fields = any_of('{}', '[1, null]', '"x"', '[{"name": 1, "value": {}, "verified_at": true}]')::jsonb$q$);
  call change('accounts', $q$private_key = any_of('broken', overlay(private_key placing 'AAAA' from 40))$q$, 'domain is null');
  call change('accounts', $q$header_file_name = any_of('lost.png', '../x', repeat('x', 300))$q$, 'domain is null');
  perform add('accounts', jsonb_build_object('uri', uri, 'username', any_of('old', 'not valid')), a_stranger()) from unnest(array['', 'http://far.example/1', 'https://far.example/old']) uri;
  call change('users', $q$email = any_of('nobody', 'a@b@c'), encrypted_password = any_of('', '$2a$', encrypted_password)$q$);
  call change('statuses', $q$language = any_of('zz-top', 'EN'), visibility = any_of('4', '99', '0')::int$q$);
  call change('media_attachments', $q$file_meta = any_of('[]', '{"original": {"width": "wide"}, "focus": 1}')::json$q$);
  call change('poll_votes', $q$choice = any_of('-1', '3', '300')::int$q$);

  -- Amounts above our limits.
  post = add_post(a_member(), jsonb_build_object('text', repeat('Ünending #tea ', any_of('1000', '100000')::int)));
  perform add('status_edits', jsonb_build_object('status_id', post, 'text', i)) from generate_series(1, 110) i;
  n = add('polls', jsonb_build_object('status_id', post, 'options', array(select generate_series(1, 50)), 'expires_at', '2024-01-01'));
  update statuses set poll_id = n, edited_at = '2023-06-01' where id = post;
  call change('accounts', $q$note = repeat('Me. ', 100000), display_name = repeat('N', 5000), fields = (select jsonb_agg(jsonb_build_object('name', i)) from generate_series(1, 30) i)$q$);

  -- Orphans, nulls and extremes, in any column.
  for c in select * from aged_columns where col not in ('id', 'domain') loop
    if random() < 0.08 then
      call change(c.name, format('%I = %L', c.col, any_of(null, case when c.type in ('bigint', 'integer') then any_of('999', '-1')
        when c.type like 'timestamp%' then any_of('infinity', '0001-01-01', '1970-01-01', '2999-01-01', '99999-01-01')
        when c.type in ('text', 'character varying') then any_of('', E'a/b\n\x01', repeat('long ', 2000)) when c.type = 'ARRAY' then '{{NULL}}' end)));
    end if;
  end loop;
end $$;

create procedure tidy() language plpgsql as $$ declare name text; begin
  perform setseed(cos(current_setting('grapevine.seed')::float));
  create temporary table merged as select * from (select id, first_value(id) over (partition by uri order by random()) as kept from accounts where domain is not null and uri <> '') r where id <> kept;
  update statuses set account_id = kept from merged where account_id = merged.id;
  delete from accounts where id in (select id from merged);
  for name in select distinct c.name from aged_columns c where c.name not in ('accounts', 'settings') order by 1 loop
    execute format('delete from %I where id = any ($1)', name) using array(select some_of(name, random()::int));
  end loop;
end $$;
analyze;
