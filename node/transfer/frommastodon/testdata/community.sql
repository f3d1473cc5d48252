-- Fills the tables of mastodon-4.1.sql with a small community at old.example. Every password is "an old password". The hashes and the
-- authenticator's secret were made by the libraries that Mastodon uses.
insert into accounts (id, username, display_name, note, locked, discoverable, suspended_at, avatar_file_name, avatar_content_type, fields) values
  (-99, 'mastodon.internal', '', '', true, false, null, null, null, null),
  (2, 'admin', '', '', false, false, null, null, null, null),
  (110000000000000001, 'Ada', 'Ada L.', 'Likes tea.', false, true, null, 'face.png', 'image/png', '[{"name": "Site", "value": "none"}]'),
  (110000000000000003, 'bob', '', '', true, false, null, null, null, null),
  (110000000000000004, 'keyed', '', '', false, false, null, null, null, null),
  (110000000000000005, 'sso', '', '', false, false, null, null, null, null),
  (110000000000000006, 'spam', '', '', false, false, '2023-06-01', null, null, null),
  (110000000000000007, 'gone', '', '', false, false, '2023-06-01', null, null, null);
insert into accounts (id, username, domain, uri, inbox_url, shared_inbox_url, followers_url) values
  (110000000000000100, 'eve', 'far.example', 'https://far.example/users/eve', 'https://far.example/users/eve/inbox', 'https://far.example/inbox', 'https://far.example/users/eve/followers');
insert into user_roles (id, name, permissions) values (3, 'Owner', 1);
insert into users (id, account_id, email, encrypted_password)
  select id % 100, id, lower(username) || '@mail.example', '$2a$04$fAfAlY26YsKctoc36mfmWO4sitIaxC7OpcA6iWgsgjhvtFHiIbSF2' from accounts where id > 0 and domain is null and username <> 'gone';
update users set role_id = 3 where id = 2;
update users set encrypted_password = '' where id = 5;
update users set otp_required_for_login = true, otp_backup_codes = '{$2a$04$ziPFCi0mc6eoN3.6.7dZR.8sn74D.hHoB0DxcTTMQ2t8bDmvs43jO}',
  encrypted_otp_secret = E'CVmMz4zyvNfdPMIstl4PoX3ROcPWbse4QJBt0sh+tBjv2Untn0XXES5yF1U4\n1xlv\n', encrypted_otp_secret_iv = E'Z0EbCDEWEOnQENtZ\n',
  encrypted_otp_secret_salt = E'_/ro8Lt+cCxMu9hUoyOmQcA==\n' where id = 3;
insert into webauthn_credentials (user_id) values (4);
insert into identities (user_id) values (5);

insert into oauth_applications (id, name, uid, secret, redirect_uri, scopes) values (1, 'An app', rpad('client', 43, '_'), rpad('secret', 43, '_'), 'urn:ietf:wg:oauth:2.0:oob', 'read write follow push');
insert into oauth_access_tokens (id, token, scopes, application_id, resource_owner_id, revoked_at, expires_in) values
  (1, rpad('ada', 43, '_'), 'read write follow push', 1, 1, null, null), (2, rpad('admin', 43, '_'), 'read write admin:read', 1, 2, null, null),
  (3, rpad('bob', 43, '_'), 'read write', 1, 3, null, null), (4, rpad('reader', 43, '_'), 'read', 1, 1, null, null),
  (5, rpad('revoked', 43, '_'), 'read', 1, 1, '2023-02-01', null), (6, rpad('expired', 43, '_'), 'read', 1, 1, null, 60), (7, rpad('spam', 43, '_'), 'read write', 1, 6, null, null);
insert into web_push_subscriptions (id, access_token_id, user_id, endpoint, key_p256dh, key_auth, data) values (9, 1, 1, 'https://push.example/ada',
  'BGsX0fLhLEJH-Lzm5WOkQPJ3A32BLeszoPShOUXYmMKWT-NC4v4af5uO5-tKfA-eFivOM1drMV7Oy7ZAaDe_UfU=', 'AAAAAAAAAAAAAAAAAAAAAA==', '{"alerts": {"mention": "1", "favourite": "false"}}');

insert into follows (id, account_id, target_account_id, show_reblogs, notify, uri) values
  (1, 110000000000000001, 110000000000000003, false, true, null), (2, 110000000000000001, 2, true, false, null),
  (3, 110000000000000001, 110000000000000100, true, false, 'https://old.example/a-follow'), (4, 110000000000000100, 110000000000000001, true, false, 'https://far.example/a-follow');
insert into follow_requests (account_id, target_account_id) values (2, 110000000000000003);
insert into blocks (account_id, target_account_id) values (110000000000000001, 110000000000000005);
insert into mutes (account_id, target_account_id, hide_notifications) values (110000000000000001, 110000000000000004, false);
insert into account_notes (account_id, target_account_id, comment) values (110000000000000001, 110000000000000003, 'Met at tea.');

insert into statuses (id, account_id, text, visibility, in_reply_to_id, reblog_of_id, poll_id, uri) values
  (111001000000000000, 110000000000000001, 'Green #tea', 0, null, null, null, null),
  (111002000000000000, 110000000000000003, 'For followers', 2, null, null, null, null),
  (111003000000000000, 110000000000000001, 'Milk?', 0, null, null, 5, null),
  (111004000000000000, 110000000000000100, '<p>From afar</p>', 0, null, null, null, 'https://far.example/posts/1'),
  (111005000000000000, 110000000000000001, '', 0, null, 111004000000000000, null, null),
  (111006000000000000, 110000000000000100, '<p>A reply</p>', 0, 111001000000000000, null, null, 'https://far.example/posts/2'),
  (111007000000000000, 110000000000000003, '@Ada a secret', 3, null, null, null, null),
  -- These share a millisecond.
  (111008000000000001, 2, 'One', 0, null, null, null, null),
  (111008000000000002, 110000000000000100, '<p>Two</p>', 0, null, null, null, 'https://far.example/posts/3'),
  (111008000000000003, 110000000000000003, 'Three', 0, null, null, null, null),
  (111008000000000004, 110000000000000001, 'Four', 0, null, null, null, null),
  (111009000000000000, 110000000000000001, 'Deleted', 0, null, null, null, null);
update statuses set created_at = to_timestamp((id >> 16) / 1000.0), local = uri is null, reply = in_reply_to_id is not null;
update statuses set deleted_at = now() where text = 'Deleted';
update statuses set edited_at = '2023-10-01' where id = 111001000000000000;
insert into status_edits (status_id, text, created_at) values (111001000000000000, 'Black #tea', '2023-09-03 11:34:04.726'), (111001000000000000, 'Green #tea', '2023-10-01');
insert into media_attachments (id, status_id, account_id, type, file_file_name, file_content_type, remote_url, description, file_meta) values
  (111000900000000000, 111001000000000000, 110000000000000001, 0, 'cup.png', 'image/png', '', repeat('A cup. ', 1000), '{"original": {"width": 2, "height": 1}}');
insert into media_attachments (id, status_id, type, file_file_name, file_content_type, file_storage_schema_version, remote_url) values
  (111003900000000000, 111004000000000000, 0, 'far.png', 'image/png', 1, 'https://far.example/far.png');
update statuses set ordered_media_attachment_ids = '{111003900000000000}' where id = 111004000000000000;
update accounts set avatar_file_name = 'eve.png', avatar_storage_schema_version = 1, avatar_remote_url = 'https://far.example/eve.png' where username = 'eve';
insert into mentions (id, status_id, account_id) values (1, 111006000000000000, 110000000000000001), (2, 111007000000000000, 110000000000000001);
insert into status_pins (account_id, status_id) values (110000000000000001, 111001000000000000);
insert into polls (id, status_id, options, expires_at) values (5, 111003000000000000, '{Yes,No}', now() + interval '1 day');
insert into poll_votes (account_id, poll_id, choice) values (110000000000000003, 5, 1);
insert into favourites (id, account_id, status_id, created_at) values (1, 110000000000000003, 111001000000000000, '2023-09-05'),
  (2, 110000000000000100, 111001000000000000, '2023-09-06'), (3, 110000000000000001, 111004000000000000, '2023-09-07'), (4, 110000000000000001, 111002000000000000, '2023-09-08');
insert into bookmarks (account_id, status_id) values (110000000000000001, 111002000000000000);
insert into notifications (id, account_id, from_account_id, type, activity_type, activity_id, created_at) values
  (11, 110000000000000001, 110000000000000100, 'follow', 'Follow', 4, '2023-09-01'), (12, 110000000000000001, 110000000000000003, 'favourite', 'Favourite', 1, '2023-09-05'),
  (15, 110000000000000001, 110000000000000100, 'mention', 'Mention', 1, '2023-09-06'), (16, 110000000000000001, 110000000000000003, 'mention', 'Mention', 2, '2023-09-06');
insert into notifications (id, account_id, from_account_id, type, activity_type, activity_id) values
  (20, 2, 110000000000000001, 'admin.report', 'Report', 13), (21, 2, 110000000000000003, 'admin.sign_up', 'Account', 110000000000000003),
  (22, 110000000000000003, 2, 'follow_request', 'FollowRequest', 1), (23, 110000000000000003, 110000000000000001, 'update', 'Status', 111001000000000000),
  (24, 110000000000000003, 110000000000000001, 'status', 'Status', 111003000000000000), (25, 110000000000000003, 110000000000000001, 'poll', 'Poll', 5),
  (9, 110000000000000001, 110000000000000003, 'status', 'Status', 111002000000000000), (10, 110000000000000001, 110000000000000100, 'update', 'Status', 111004000000000000);
insert into markers (user_id, timeline, last_read_id, lock_version) values (1, 'home', 111003000000000000, 4), (1, 'notifications', 12, 2);
insert into account_conversations (id, account_id, participant_account_ids, last_status_id, unread) values (8, 110000000000000001, '{110000000000000003}', 111007000000000000, true);
insert into lists (id, account_id, title, replies_policy) values (4, 110000000000000001, 'Friends', 1);
insert into list_accounts (list_id, account_id) values (4, 110000000000000003);
insert into custom_filters (id, account_id, phrase, context, action) values (6, 110000000000000001, 'Drinks', '{home}', 1);
insert into custom_filter_keywords (id, custom_filter_id, keyword, whole_word) values (7, 6, 'coffee', true);
insert into tags (id, name, display_name) values (1, 'tea', 'tea');
insert into tag_follows (tag_id, account_id) values (1, 110000000000000001);
insert into featured_tags (id, tag_id, account_id, name) values (5, 1, 110000000000000001, 'Tea');
update statuses set conversation_id = 1 where id = 111002000000000000;
insert into conversation_mutes (conversation_id, account_id) values (1, 110000000000000001);
insert into scheduled_statuses (id, account_id, scheduled_at, params) values (3, 110000000000000001, now() + interval '10 minutes', '{"text": "Later", "visibility": "unlisted"}');

insert into settings (var, value) values ('site_title', E'--- Tea room\n'), ('registrations_mode', E'--- none\n'), ('content_cache_retention_period', E'--- 36500\n');
insert into rules (id, text, priority) values (1, 'Be kind.', 0);
insert into reports (id, account_id, target_account_id, comment, category) values (13, 110000000000000001, 110000000000000004, 'Rude.', 1000);
insert into account_warnings (account_id, target_account_id, action, text) values (2, 110000000000000006, 4000, 'Spam.');
insert into account_moderation_notes (account_id, target_account_id, content) values (2, 110000000000000004, 'Was asked to stop.');
insert into domain_blocks (domain, severity) values ('bad.example', 1);
insert into custom_emojis (id, shortcode, image_file_name, image_content_type, visible_in_picker) values (1, 'cup', 'cup.png', 'image/png', true);
insert into announcements (id, text, published) values (2, 'We are moving.', true);
insert into announcement_reactions (account_id, announcement_id, name) values (110000000000000001, 2, 'cup');
insert into invites (user_id, code, uses) values (1, 'aB3dE5fG', 0);
