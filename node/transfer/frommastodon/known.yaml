# The names in Mastodon 4.1 to 4.7, glitch-soc and Hometown. A takeover reports any other.
# Add one only if it restricts nothing, or if a record or restrictions.go deals with it.

# Of the server and of members, including those that older releases have left behind.
settings: activity_api_enabled advanced_layout aggregate_reblogs allow_referer_origin allow_referrer_origin always_send_emails app_icon
  authorized_fetch auto_play_gif backups_retention_period boost_modal bootstrap_timeline_accounts captcha_enabled closed_registrations_message
  content_cache_retention_period crop_images custom_css default_content_type default_federation default_language default_privacy default_quote_policy
  default_sensitive delete_modal disable_swiping disallowed_hashtags display_media display_own_boosts display_own_posts display_sensitive_media
  email_footer_text email_subscriptions enable_bootstrap_timeline_accounts enable_keybase expand_spoilers expand_usernames favicon favourite_modal
  flavour flavour_and_skin hero hide_followers_count hide_network interactions interactions.must_be_follower interactions.must_be_following
  interactions.must_be_following_dm landing_page local_live_feed_access local_topic_feed_access mascot media_cache_retention_period min_age
  min_invite_role noindex norss notification_emails notification_emails.* open_deletion open_registrations outgoing_spoilers peers_api_enabled
  preview_sensitive_media profile_directory reduce_motion registrations_mode remote_live_feed_access remote_topic_feed_access require_invite_text
  reserved_usernames show_application show_domain_blocks show_domain_blocks_rationale show_known_fediverse_at_about_page
  show_reblogs_in_public_timelines show_replies_in_public_timelines show_staff_badge site_contact_email site_contact_username site_description
  site_extended_description site_short_description site_terms site_title skin spam_check_enabled status_page_url system_emoji_font system_font_ui
  theme thumbnail thumbnail_description timeline_preview trendable_by_default trending_status_cw trends trends_as_landing_page unfollow_modal
  use_blurhash use_pending_items web.* wrapstodon

# Besides those of neededVariables.
variables: ACTIVE_RECORD_ENCRYPTION_DETERMINISTIC_KEY ALLOWED_PRIVATE_ADDRESSES ALLOW_ACCESS_TO_HIDDEN_SERVICE ALLOW_UNSAFE_AUTH_PROVIDER_REATTACH
  ALTERNATE_DOMAINS AWS_* AZURE_* BIND BULK_SMTP_* BUNDLE_GEMFILE CACHE_BUSTER_* CACHE_REDIS_* CAS_* CDN_HOST DATABASE_URL DB_* DEEPL_* DEFAULT_LOCALE
  DISABLE_AUTOMATIC_SWITCHING_TO_APPROVED_REGISTRATIONS DISABLE_EMAIL_SUBSCRIPTIONS DISABLE_FOLLOWERS_SYNCHRONIZATION
  DISABLE_FORGERY_REQUEST_PROTECTION DONATION_CAMPAIGNS_* EMAIL_DOMAIN_LISTS_APPLY_AFTER_CONFIRMATION ENABLE_SIDEKIQ_UNIQUE_JOBS_UI ES_*
  EXPERIMENTAL_FEATURES EXTRA_DATA_HOSTS EXTRA_MEDIA_HOSTS FETCH_REPLIES_* FFMPEG_BINARY FFPROBE_BINARY FORCE_DEFAULT_LOCALE GITHUB_* HCAPTCHA_*
  HEROKU IGNORE_ALREADY_SET_SECRETS IP_RETENTION_PERIOD LDAP_* LIBRE_TRANSLATE_* LOCAL_HTTPS LOG_LEVEL MAGICK_CONFIGURE_PATH MASTODON_PROMETHEUS_*
  MASTODON_SIDEKIQ_READY_FILENAME MASTODON_USE_LIBVIPS MASTODON_VERSION_* MAX_REQUEST_POOL_SIZE MAX_THREADS MIN_THREADS NODE_ENV OIDC_*
  ONE_CLICK_SSO_LOGIN OTEL_* OTHER_DATABASE_URL PAM_* PAPERCLIP_* PERSISTENT_TIMEOUT PGHERO_STATS_DATABASE_URL PORT POSTGRES_* PREPARED_STATEMENTS
  PROXY_PROTO_V1 QUERY_* RAILS_* REDIS_* REPLICA_* S3_* SAML_* SECRET_KEY_BASE SECRET_KEY_BASE_DUMMY SENDFILE_HEADER SIDEKIQ_*
  SKIP_POST_DEPLOYMENT_MIGRATIONS SMTP_* SOCKET SOURCE_* SSO_ACCOUNT_SETTINGS STATSD_* STREAMING_* SWIFT_* TRUSTED_PROXY_IP UPDATE_CHECK_URL
  USER_ACTIVE_DAYS VAPID_PUBLIC_KEY VIPS_BLOCK_UNTRUSTED WEB_CONCURRENCY

# Their columns, besides id, created_at and updated_at.
tables:
  account_aliases: account_id acct uri
  account_conversations: account_id conversation_id last_status_id lock_version participant_account_ids status_ids unread
  account_deletion_requests: account_id
  account_domain_blocks: account_id domain
  account_migrations: account_id acct followers_count target_account_id
  account_moderation_notes: account_id content target_account_id
  account_notes: account_id comment target_account_id
  account_pins: account_id target_account_id
  account_relationship_severance_events: account_id followers_count following_count relationship_severance_event_id
  account_stats: account_id followers_count following_count last_status_at statuses_count
  account_statuses_cleanup_policies: account_id enabled keep_direct keep_media keep_pinned keep_polls keep_self_bookmark keep_self_fav min_favs
    min_reblogs min_status_age
  account_summaries: account_id language sensitive
  account_warning_presets: text title
  account_warnings: account_id action overruled_at report_id status_ids target_account_id text
  accounts: actor_type also_known_as attribution_domains avatar_content_type avatar_description avatar_file_name avatar_file_size avatar_remote_url
    avatar_storage_schema_version avatar_updated_at collections_url devices_url discoverable display_name domain feature_approval_policy
    featured_collection_url fields followers_url following_url header_content_type header_description header_file_name header_file_size
    header_remote_url header_storage_schema_version header_updated_at hide_collections id_scheme inbox_url indexable last_webfingered_at locked
    memorial moved_to_account_id note outbox_url private_key protocol public_key requested_deletion_at requested_review_at reviewed_at sensitized_at
    shared_inbox_url show_featured show_media show_media_replies silenced_at suspended_at suspension_origin trendable uri url username
  accounts_tags: account_id tag_id
  admin_action_logs: account_id action human_identifier permalink recorded_changes recorded_changes_format route_param target_id target_type
  announcement_mutes: account_id announcement_id
  announcement_reactions: account_id announcement_id custom_emoji_id name
  announcements: all_day ends_at notification_sent_at published published_at scheduled_at starts_at status_ids text
  annual_report_statuses_per_account_counts: account_id statuses_count year
  appeals: account_id account_warning_id approved_at approved_by_account_id rejected_at rejected_by_account_id text
  ar_internal_metadata: key value
  backups: dump_content_type dump_file_name dump_file_size dump_updated_at processed user_id
  blocks: account_id target_account_id uri
  bookmarks: account_id status_id
  bulk_import_rows: bulk_import_id data
  bulk_imports: account_id finished_at imported_items likely_mismatched missing_status original_filename overwrite processed_items state total_items
    type
  canonical_email_blocks: canonical_email_hash reference_account_id
  collection_items: account_id activity_uri approval_last_verified_at approval_uri collection_id object_uri position state uri
  collection_reports: collection_id report_id
  collections: account_id description description_html discoverable item_count language local name original_number_of_items sensitive tag_id uri url
  conversation_mutes: account_id conversation_id
  conversations: parent_account_id parent_status_id uri
  custom_emoji_categories: featured_emoji_id name
  custom_emojis: category_id disabled domain image_content_type image_file_name image_file_size image_remote_url image_storage_schema_version
    image_updated_at shortcode uri visible_in_picker
  custom_filter_keywords: custom_filter_id keyword whole_word
  custom_filter_statuses: custom_filter_id status_id
  custom_filters: account_id action context expires_at phrase
  devices: access_token_id account_id device_id fingerprint_key identity_key name
  domain_allows: domain
  domain_blocks: domain obfuscate private_comment public_comment reject_media reject_reports severity
  email_domain_blocks: allow_with_approval domain parent_id
  email_subscriptions: account_id confirmation_token confirmed_at email locale
  encrypted_messages: body device_id digest from_account_id from_device_id message_franking type
  fasp_backfill_requests: category cursor fasp_provider_id fulfilled max_count
  fasp_debug_callbacks: fasp_provider_id ip request_body
  fasp_follow_recommendations: recommended_account_id requesting_account_id
  fasp_providers: base_url capabilities confirmed contact_email delivery_last_failed_at fediverse_account name privacy_policy provider_public_key_pem
    remote_identifier server_private_key_pem sign_in_url
  fasp_subscriptions: category fasp_provider_id max_batch_size subscription_type threshold_likes threshold_replies threshold_shares
    threshold_timeframe
  favourites: account_id status_id
  featured_tags: account_id last_status_at name statuses_count tag_id
  follow_recommendation_mutes: account_id target_account_id
  follow_recommendation_suppressions: account_id
  follow_requests: account_id languages notify show_reblogs target_account_id uri
  follows: account_id languages notify show_reblogs target_account_id uri
  generated_annual_reports: account_id data schema_version share_key viewed_at year
  global_follow_recommendations: account_id rank reason stale
  identities: provider uid user_id
  imports: account_id approved data_content_type data_file_name data_file_size data_updated_at overwrite type
  instance_moderation_notes: account_id content domain
  invites: autofollow code comment expires_at max_uses user_id uses
  ip_blocks: comment expires_at ip severity
  keypairs: account_id expires_at local_fragment private_key public_key revoked type uri
  list_accounts: account_id follow_id follow_request_id list_id
  lists: account_id exclusive is_exclusive replies_policy title
  login_activities: authentication_method failure_reason ip provider success user_agent user_id
  markers: last_read_id lock_version timeline user_id
  media_attachments: account_id blurhash description file_content_type file_file_name file_file_size file_meta file_storage_schema_version
    file_updated_at processing remote_url scheduled_status_id shortcode status_id thumbnail_content_type thumbnail_file_name thumbnail_file_size
    thumbnail_remote_url thumbnail_storage_schema_version thumbnail_updated_at type
  mentions: account_id silent status_id
  mutes: account_id expires_at hide_notifications target_account_id
  notification_permissions: account_id from_account_id
  notification_policies: account_id filter_new_accounts filter_not_followers filter_not_following filter_private_mentions for_bots
    for_limited_accounts for_new_accounts for_not_followers for_not_following for_private_mentions
  notification_requests: account_id dismissed from_account_id last_status_id notifications_count
  notifications: account_id activity_id activity_type filtered from_account_id group_key type
  oauth_access_grants: application_id code_challenge code_challenge_method expires_in redirect_uri resource_owner_id revoked_at scopes token
  oauth_access_tokens: application_id expires_in last_used_at last_used_ip refresh_token resource_owner_id revoked_at scopes token
  oauth_applications: confidential name owner_id owner_type redirect_uri scopes secret superapp uid website
  one_time_keys: device_id key key_id signature
  pghero_space_stats: captured_at database relation schema size
  poll_votes: account_id choice poll_id uri
  polls: account_id cached_tallies expires_at hide_totals last_fetched_at lock_version multiple options status_id voters_count votes_count
  preview_card_providers: domain icon_content_type icon_file_name icon_file_size icon_updated_at requested_review_at reviewed_at trendable
  preview_card_trends: allowed language preview_card_id rank score
  preview_cards: author_account_id author_name author_url blurhash description embed_url height html image_content_type image_description
    image_file_name image_file_size image_storage_schema_version image_updated_at language link_type max_score max_score_at provider_name provider_url
    published_at title trendable type unverified_author_account_id url width
  preview_cards_statuses: preview_card_id status_id url
  quotes: account_id activity_uri approval_uri legacy quoted_account_id quoted_status_id state status_id
  relationship_severance_events: purged target_name type
  relays: follow_activity_id inbox_url state
  report_notes: account_id content report_id
  reports: account_id action_taken_at action_taken_by_account_id application_id assigned_account_id category comment forwarded rule_ids status_ids
    target_account_id uri
  rule_translations: hint language rule_id text
  rules: deleted_at hint priority text
  scheduled_statuses: account_id params scheduled_at
  schema_migrations: version
  session_activations: access_token_id ip session_id user_agent user_id web_push_subscription_id
  settings: thing_id thing_type value var
  severed_relationships: direction languages local_account_id notify relationship_severance_event_id remote_account_id show_reblogs
  site_uploads: blurhash file_content_type file_file_name file_file_size file_updated_at meta var
  software_deprecations: branch end_of_support warning_issued
  software_updates: end_of_support release_notes type urgent version
  status_edits: account_id content_type media_descriptions ordered_media_attachment_ids poll_options quote_id sensitive spoiler_text status_id text
  status_pins: account_id status_id
  status_stats: favourites_count quotes_count reblogs_count replies_count status_id untrusted_favourites_count untrusted_reblogs_count
  status_trends: account_id allowed language rank score status_id
  statuses: account_id activity_pub_type application_id content_type conversation_id deleted_at edited_at fetched_replies_at in_reply_to_account_id
    in_reply_to_id language local local_only ordered_media_attachment_ids poll_id quote_approval_policy reblog_of_id reply sensitive spoiler_text text
    trendable uri url visibility
  statuses_tags: status_id tag_id
  system_keys: key
  tag_follows: account_id tag_id
  tag_trends: allowed language rank score tag_id
  tagged_objects: ap_type object_id object_type status_id uri
  tags: display_name last_status_at listable max_score max_score_at name requested_review_at reviewed_at trendable usable
  terms_of_services: changelog effective_date notification_sent_at published_at text
  tombstones: account_id by_moderator uri
  unavailable_domains: domain
  user_invite_requests: text user_id
  user_roles: collection_limit color highlighted name permissions position require_2fa
  username_blocks: allow_with_approval exact normalized_username username
  users: account_id admin age_verified_at approved chosen_languages confirmation_sent_at confirmation_token confirmed_at consumed_timestep
    created_by_application_id current_sign_in_at disabled email encrypted_otp_secret encrypted_otp_secret_iv encrypted_otp_secret_salt
    encrypted_password invite_id last_emailed_at last_sign_in_at locale moderator otp_backup_codes otp_required_for_login otp_secret
    require_tos_interstitial reset_password_sent_at reset_password_token role_id settings sign_in_count sign_in_token sign_in_token_sent_at sign_up_ip
    skip_sign_in_token time_zone unconfirmed_email webauthn_id
  web_push_subscriptions: access_token_id data endpoint key_auth key_p256dh standard user_id
  web_settings: data user_id
  webauthn_credentials: external_id nickname public_key sign_count user_id
  webhooks: enabled events secret template url
