-- Adds to community.sql what operators of old servers have reported.
insert into accounts (id, username, display_name) values (30, 'Bob', ''), (110000000000000030, 'ada', 'Another'), (32, 'frozen', '');
insert into users (id, account_id, email, encrypted_password, disabled) select added.id, account, address, encrypted_password, account = 32
  from users, (values (30, 110000000000000030, 'another@mail.example'), (32, 32, 'frozen@mail.example')) added (id, account, address) where users.id = 1;
insert into accounts (id, username) select 100 + n, 'lost' || n from generate_series(1, 20) n;
insert into users (id, account_id) select id, id from accounts where username like 'lost%';
insert into accounts (id, username, domain, uri, inbox_url, public_key) select 31, username, domain, uri, inbox_url, public_key from accounts where username = 'eve';
insert into follows (id, account_id, target_account_id) values (31, 110000000000000001, 31), (32, 110000000000000005, 110000000000000001);
insert into statuses (id, account_id, text) values (30, 30, 'Reported');
insert into reports (id, account_id, target_account_id, status_ids) values (30, 2, 30, '{30}');

update accounts set also_known_as = '{{a,b}}', private_key = 'broken' where id = 2;
update accounts set fields = '[{"name": "Site", "value": "https://ada.example", "verified_at": "2023-02-01T00:00:00.000+00:00"}]' where username = 'Ada';
update scheduled_statuses set params = '{"text": "When?", "poll": {"options": [2025, 2026], "expires_in": 300}}';
alter table statuses add content_type varchar;
update statuses set content_type = 'text/html', text = '<p onclick="x()"><em>One</em><script>x()</script></p>' where text = 'One';
update statuses set content_type = 'text/markdown', text = '**Four** [cups](https://tea.example/) of #tea, @bob' where text = 'Four';
insert into mentions (id, status_id, account_id) values (30, 111008000000000004, 110000000000000003);
update tags set display_name = 'Tea';
alter table rules add hint text default 'Even on Mondays.';
insert into settings (var, value) values ('site_terms', '--- At %{domain}'), ('show_domain_blocks', '--- users');
update domain_blocks set obfuscate = true, public_comment = 'Spam.';
insert into account_statuses_cleanup_policies (account_id, enabled, min_status_age, keep_pinned, keep_polls, keep_media) values (110000000000000001, true, 1209600, true, true, false);

insert into tombstones (account_id, uri, by_moderator) values (110000000000000100, 'https://far.example/posts/removed', true);
insert into reports (id, account_id, target_account_id, action_taken_at) values (31, 2, 110000000000000006, '2023-06-01');
update account_warnings set report_id = 31;
insert into appeals (account_id, account_warning_id, text) values (110000000000000006, 1, 'Sorry.');
insert into account_warnings (account_id, target_account_id, action, overruled_at) values (2, 110000000000000003, 4000, '2023-02-01');
insert into admin_action_logs (account_id, action, target_type, human_identifier) values (2, 'create', 'DomainBlock', 'bad.example');
insert into tags (id, name, trendable) values (30, 'scandal', false);
insert into relays (inbox_url, state) values ('https://relay.example/inbox', 2);
insert into ip_blocks (ip, severity) values ('203.0.113.0/24', 5500);
insert into email_domain_blocks (domain) values ('spam.example');
insert into canonical_email_blocks (canonical_email_hash) values (encode(sha256('spam@mail.example'), 'hex'));
