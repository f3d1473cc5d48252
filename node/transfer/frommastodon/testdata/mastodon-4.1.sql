-- The tables and columns of Mastodon 4.1 that a takeover reads, and the indexes that it uses.

create table account_conversations (id bigserial primary key, account_id bigint, conversation_id bigint, participant_account_ids bigint[], status_ids bigint[],
  last_status_id bigint, lock_version int, unread bool);
create table account_deletion_requests (id bigserial primary key, account_id bigint, created_at timestamp default '2023-01-01');
create table account_domain_blocks (id bigserial primary key, domain varchar, created_at timestamp default '2023-01-01', account_id bigint);
create table account_moderation_notes (id bigserial primary key, content text, account_id bigint, target_account_id bigint, created_at timestamp default '2023-01-01');
create table account_notes (id bigserial primary key, account_id bigint, target_account_id bigint, comment text, created_at timestamp default '2023-01-01');
create table account_pins (id bigserial primary key, account_id bigint, target_account_id bigint, created_at timestamp default '2023-01-01');
create table account_stats (id bigserial primary key, account_id bigint, statuses_count bigint, following_count bigint, followers_count bigint);
create table account_statuses_cleanup_policies (id bigserial primary key, account_id bigint, enabled bool, min_status_age int, keep_direct bool, keep_pinned bool,
  keep_polls bool, keep_media bool, keep_self_fav bool, keep_self_bookmark bool, min_favs int, min_reblogs int, created_at timestamp default '2023-01-01');
create table account_warning_presets (id bigserial primary key, text text default '', created_at timestamp default '2023-01-01', title varchar);
create table account_warnings (id bigserial primary key, account_id bigint, target_account_id bigint, action int, text text default '', created_at timestamp default
  '2023-01-01', report_id bigint, status_ids varchar[], overruled_at timestamp);
create table accounts (id bigserial primary key, username varchar, domain varchar, private_key text, public_key text, created_at timestamp default '2023-01-01', note text
  default '', display_name varchar default '', uri varchar, url varchar, avatar_file_name varchar, avatar_content_type varchar, avatar_file_size int, header_file_name
  varchar, header_content_type varchar, header_file_size int, avatar_remote_url varchar, locked bool, header_remote_url varchar, inbox_url varchar, outbox_url varchar,
  shared_inbox_url varchar, followers_url varchar, memorial bool default false, moved_to_account_id bigint, featured_collection_url varchar, fields jsonb, actor_type
  varchar, discoverable bool, also_known_as varchar[], silenced_at timestamp, suspended_at timestamp, hide_collections bool, avatar_storage_schema_version int,
  header_storage_schema_version int, suspension_origin int, sensitized_at timestamp);
create table admin_action_logs (id bigserial primary key, account_id bigint, action varchar, target_type varchar, target_id bigint, human_identifier varchar,
  created_at timestamp default '2023-01-01');
create table announcement_mutes (id bigserial primary key, account_id bigint, announcement_id bigint, created_at timestamp default '2023-01-01');
create table announcement_reactions (id bigserial primary key, account_id bigint, announcement_id bigint, name varchar, created_at timestamp default '2023-01-01');
create table announcements (id bigserial primary key, text text default '', published bool, all_day bool, scheduled_at timestamp, starts_at timestamp, ends_at timestamp,
  created_at timestamp default '2023-01-01', updated_at timestamp, published_at timestamp, status_ids bigint[]);
create table appeals (id bigserial primary key, account_id bigint, text text default '', approved_at timestamp, rejected_at timestamp, created_at timestamp default
  '2023-01-01', account_warning_id bigint);
create table blocks (id bigserial primary key, created_at timestamp default '2023-01-01', account_id bigint, target_account_id bigint, uri varchar);
create table bookmarks (id bigserial primary key, account_id bigint, status_id bigint, created_at timestamp default '2023-01-01');
create table canonical_email_blocks (id bigserial primary key, canonical_email_hash varchar, reference_account_id bigint, created_at timestamp default '2023-01-01');
create table conversation_mutes (id bigserial primary key, conversation_id bigint, account_id bigint);
create table conversations (id bigserial primary key, uri varchar, created_at timestamp default '2023-01-01');
create table custom_emoji_categories (id bigserial primary key, name varchar, created_at timestamp default '2023-01-01');
create table custom_emojis (id bigserial primary key, shortcode varchar, domain varchar, image_file_name varchar, image_content_type varchar, image_file_size int,
  created_at timestamp default '2023-01-01', disabled bool default false, uri varchar, image_remote_url varchar, visible_in_picker bool, category_id bigint);
create table custom_filter_keywords (id bigserial primary key, custom_filter_id bigint, keyword text, whole_word bool, created_at timestamp default '2023-01-01');
create table custom_filter_statuses (id bigserial primary key, custom_filter_id bigint, status_id bigint, created_at timestamp default '2023-01-01');
create table custom_filters (id bigserial primary key, account_id bigint, expires_at timestamp, phrase text, context varchar[], created_at timestamp default '2023-01-01',
  action int);
create table domain_allows (id bigserial primary key, domain varchar, created_at timestamp default '2023-01-01');
create table domain_blocks (id bigserial primary key, domain varchar, created_at timestamp default '2023-01-01', severity int, reject_media bool, reject_reports bool,
  private_comment text, public_comment text, obfuscate bool);
create table email_domain_blocks (id bigserial primary key, domain varchar, created_at timestamp default '2023-01-01');
create table favourites (id bigserial primary key, created_at timestamp default '2023-01-01', account_id bigint, status_id bigint);
create table featured_tags (id bigserial primary key, account_id bigint, tag_id bigint, created_at timestamp default '2023-01-01', name varchar);
create table follow_requests (id bigserial primary key, created_at timestamp default '2023-01-01', account_id bigint, target_account_id bigint, show_reblogs bool default
  true, uri varchar, notify bool, languages varchar[]);
create table follows (id bigserial primary key, created_at timestamp default '2023-01-01', account_id bigint, target_account_id bigint, show_reblogs bool default true,
  uri varchar, notify bool, languages varchar[]);
create table identities (id bigserial primary key, provider varchar, uid varchar, created_at timestamp default '2023-01-01', user_id bigint);
create table invites (id bigserial primary key, user_id bigint, code varchar, expires_at timestamp, max_uses int, uses int, created_at timestamp default '2023-01-01',
  comment text);
create table ip_blocks (id bigserial primary key, ip inet, created_at timestamp default '2023-01-01', expires_at timestamp, severity int, comment text);
create table list_accounts (id bigserial primary key, list_id bigint, account_id bigint);
create table lists (id bigserial primary key, account_id bigint, title varchar, created_at timestamp default '2023-01-01', replies_policy int);
create table markers (id bigserial primary key, user_id bigint, timeline varchar, last_read_id bigint, lock_version int, created_at timestamp default '2023-01-01');
create table media_attachments (id bigserial primary key, status_id bigint, file_file_name varchar, file_content_type varchar, file_file_size int, remote_url varchar,
  created_at timestamp default '2023-01-01', shortcode varchar, type int, file_meta json, account_id bigint, description text, scheduled_status_id bigint, blurhash
  varchar, file_storage_schema_version int, thumbnail_file_name varchar);
create table mentions (id bigserial primary key, status_id bigint, created_at timestamp default '2023-01-01', account_id bigint, silent bool default false);
create table mutes (id bigserial primary key, created_at timestamp default '2023-01-01', hide_notifications bool, account_id bigint, target_account_id bigint, expires_at
  timestamp);
create table notifications (id bigserial primary key, activity_id bigint, activity_type varchar, created_at timestamp default '2023-01-01', account_id bigint,
  from_account_id bigint, type varchar);
create table oauth_access_tokens (id bigserial primary key, token varchar, expires_in int, revoked_at timestamp, created_at timestamp default '2023-01-01', scopes
  varchar, application_id bigint, resource_owner_id bigint);
create table oauth_applications (id bigserial primary key, name varchar, uid varchar, secret varchar, redirect_uri text, scopes varchar, created_at timestamp default
  '2023-01-01', website varchar);
create table poll_votes (id bigserial primary key, account_id bigint, poll_id bigint, choice int, created_at timestamp default '2023-01-01', uri varchar);
create table polls (id bigserial primary key, account_id bigint, status_id bigint, expires_at timestamp, options varchar[], cached_tallies bigint[], multiple bool,
  hide_totals bool, created_at timestamp default '2023-01-01', lock_version int, voters_count bigint);
create table preview_cards (id bigserial primary key, url varchar, title varchar, description varchar, image_file_name varchar, image_content_type varchar,
  image_file_size int, type int, created_at timestamp default '2023-01-01', blurhash varchar, language varchar, trendable bool);
create table relays (id bigserial primary key, follow_activity_id varchar, inbox_url varchar, created_at timestamp default '2023-01-01', state int);
create table report_notes (id bigserial primary key, content text, report_id bigint, account_id bigint, created_at timestamp default '2023-01-01');
create table reports (id bigserial primary key, status_ids bigint[], comment text, created_at timestamp default '2023-01-01', account_id bigint,
  action_taken_by_account_id bigint, target_account_id bigint, assigned_account_id bigint, uri varchar, forwarded bool, category int, action_taken_at timestamp, rule_ids
  bigint[]);
create table rules (id bigserial primary key, priority int, deleted_at timestamp, text text default '', created_at timestamp default '2023-01-01');
create table scheduled_statuses (id bigserial primary key, account_id bigint, scheduled_at timestamp, params jsonb);
create table schema_migrations (version varchar);
create table settings (id bigserial primary key, var varchar, value text, thing_type varchar, created_at timestamp default '2023-01-01', thing_id bigint);
create table site_uploads (id bigserial primary key, var varchar, file_file_name varchar, file_content_type varchar, file_file_size int, meta json, created_at timestamp
  default '2023-01-01', blurhash varchar);
create table status_edits (id bigserial primary key, status_id bigint, account_id bigint, text text default '', spoiler_text text default '', created_at timestamp default
  '2023-01-01', ordered_media_attachment_ids bigint[], poll_options varchar[], sensitive bool);
create table status_pins (id bigserial primary key, account_id bigint, status_id bigint, created_at timestamp default '2023-01-01');
create table statuses (id bigserial primary key, uri varchar, text text default '', created_at timestamp default '2023-01-01', in_reply_to_id bigint, reblog_of_id bigint,
  url varchar, sensitive bool, visibility int default 0, spoiler_text text default '', reply bool, language varchar, conversation_id bigint, local bool, account_id
  bigint, application_id bigint, poll_id bigint, deleted_at timestamp, edited_at timestamp, ordered_media_attachment_ids bigint[], in_reply_to_account_id bigint,
  trendable bool);
create table statuses_tags (status_id bigint, tag_id bigint, primary key (status_id, tag_id));
create table tag_follows (id bigserial primary key, tag_id bigint, account_id bigint, created_at timestamp default '2023-01-01');
create table tags (id bigserial primary key, name varchar, created_at timestamp default '2023-01-01', usable bool, trendable bool, display_name varchar default '');
create table tombstones (id bigserial primary key, account_id bigint, uri varchar, by_moderator bool);
create table user_invite_requests (id bigserial primary key, user_id bigint, text text default '', created_at timestamp default '2023-01-01');
create table user_roles (id bigserial primary key, name varchar, position int, permissions bigint, created_at timestamp default '2023-01-01');
create table users (id bigserial primary key, email varchar, created_at timestamp default '2023-01-01', encrypted_password varchar, admin bool, confirmed_at timestamp
  default '2023-01-01', encrypted_otp_secret varchar, encrypted_otp_secret_iv varchar, encrypted_otp_secret_salt varchar, consumed_timestep int, otp_required_for_login
  bool, otp_backup_codes varchar[], account_id bigint, disabled bool default false, moderator bool, chosen_languages varchar[], approved bool default true, role_id
  bigint);
create table web_push_subscriptions (id bigserial primary key, endpoint varchar, key_p256dh varchar, key_auth varchar, data json, created_at timestamp default
  '2023-01-01', access_token_id bigint, user_id bigint);
create table webauthn_credentials (id bigserial primary key, public_key varchar, external_id varchar, nickname varchar, sign_count bigint,
  user_id bigint, created_at timestamp default '2023-01-01');
create table webhooks (id bigserial primary key, url varchar, secret varchar, enabled bool, created_at timestamp default '2023-01-01');

create index on users (account_id);
create index on mentions (status_id);
create index on media_attachments (status_id);
create index on status_edits (status_id);
create index on notifications (account_id, id);
create index on statuses (in_reply_to_id) where in_reply_to_id is not null;

create index on statuses (reblog_of_id, account_id);
create index on statuses (deleted_at) where deleted_at is not null;
create index on statuses (uri text_pattern_ops) where uri is not null;
create index on accounts (uri);
create index on favourites (status_id);
create index on bookmarks (status_id);
create index on follows (target_account_id);
create index on mentions (account_id, status_id);
create index on notifications (activity_id, activity_type);
insert into schema_migrations values ('20221206114142');
