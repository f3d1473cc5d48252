"""Drives Mastodon.py against a cluster: client.py URL PICTURE. POST URL/kill kills a node."""

import html
import queue
import re
import sys
import time
import traceback
from datetime import datetime, timedelta, timezone

import requests
from mastodon import CallbackStreamListener, Mastodon, MastodonAPIError, MastodonNotFoundError, MastodonUnauthorizedError

URL, PICTURE = sys.argv[1:]
PASSWORD = "a long password"
CLIENT_ID, SECRET = Mastodon.create_app("Mastodon.py", api_base_url=URL)


def client():
    return Mastodon(client_id=CLIENT_ID, client_secret=SECRET, api_base_url=URL, ratelimit_method="throw")


def sign_up(name):
    token = client().create_account(name, PASSWORD, name + "@example.org", agreement=True)
    api = Mastodon(access_token=token, api_base_url=URL)
    api.id = api.me().id
    return api


def same(got, want):
    assert got == want, f"got {got!r}, want {want!r}"


def ids(items):
    return [item.id for item in items]


def eventually(get, want):
    """For consequences of what another account did. An account's own writes must show at once."""
    deadline = time.monotonic() + 30
    while get() != want and time.monotonic() < deadline:
        time.sleep(0.05)
    same(get(), want)


def fails(error, call, *args):
    try:
        call(*args)
    except error:
        return
    raise AssertionError(f"{call.__name__}{args} did not fail")


def instance():
    assert ada.instance().title
    assert ada.verify_minimum_version("4.0.0")
    same(ada.instance_nodeinfo().software.name, "grapevine")
    assert ada.instance_health()
    assert ada.stream_healthy()
    ada.instance_activity()
    ada.directory()
    ada.trending_tags()
    ada.trending_statuses()
    ada.suggestions()
    same(ada.preferences()["posting:default:visibility"], "public")
    for empty in ada.instance_peers, ada.instance_rules, ada.custom_emojis, ada.announcements, ada.endorsements, ada.featured_tags, ada.domain_blocks, ada.trending_links:
        same(empty(), [])
    ada.domain_block("Example.org")
    same(ada.domain_blocks(), ["example.org"])
    ada.domain_unblock("example.org")
    same(ada.domain_blocks(), [])
    fails(MastodonAPIError, ada.domain_block, "no domain")


def log_ins():
    api = client()
    page = requests.get(api.auth_request_url(scopes=["read"], state="s")).text
    form = {name: html.unescape(value) for name, value in re.findall(r'type="hidden" name="(\w+)" value="([^"]*)"', page)}
    page = requests.post(URL + "/oauth/authorize", {**form, "username": "ada", "password": PASSWORD}).text
    token = api.log_in(code=re.search(r"<code[^>]*>(.*)</code>", page)[1], scopes=["read"])
    same(api.app_verify_credentials().name, "Mastodon.py")
    fails(MastodonAPIError, api.toot, "outside the scopes")
    api.revoke_access_token()
    fails(MastodonUnauthorizedError, Mastodon(access_token=token, api_base_url=URL).me)
    api = client()
    api.log_in("ada@example.org", PASSWORD)
    same(api.me().id, ada.id)


def profile():
    ada.account_update_credentials(display_name="Ada <L>", note="a & b", avatar=PICTURE, header=PICTURE, fields=[("home", "London")])
    me = ada.me()
    same((me.display_name, me.source.note, me.fields[0].value), ("Ada <L>", "a & b", "London"))
    eventually(lambda: requests.get(me.avatar).status_code, 200)
    same(bob.account_lookup("ada").id, ada.id)
    eventually(lambda: ids(bob.account_search("ada")), [ada.id])


def follows():
    assert bob.account_follow(ada.id).following
    same(ids(bob.account_following(bob.id)), [ada.id])
    eventually(lambda: ids(ada.account_followers(ada.id)), [bob.id])
    assert ada.account_relationships([bob.id, cleo.id])[0].followed_by
    assert cleo.account_update_credentials(locked=True).locked
    assert bob.account_follow(cleo.id).requested
    eventually(lambda: ids(cleo.follow_requests()), [bob.id])
    cleo.follow_request_authorize(bob.id)
    eventually(lambda: bob.account_relationships(cleo.id)[0].following, True)
    assert not bob.account_unfollow(cleo.id).following


def statuses():
    post = ada.status_post("one <i> #grapes", language="en", idempotency_key="k")
    same(ada.status_post("one <i> #grapes", language="en", idempotency_key="k").id, post.id)
    assert "&lt;i&gt;" in post.content
    same(ada.timeline_home()[0].id, post.id)
    eventually(lambda: ids(bob.timeline_home(limit=1)), [post.id])
    eventually(lambda: ids(bob.timeline_hashtag("grapes")), [post.id])
    eventually(lambda: ids(bob.timeline_local(limit=1)), [post.id])
    eventually(lambda: ids(bob.search_v2("grapes").statuses), [post.id])
    answer = bob.status_reply(bob.status(post.id), "two")
    eventually(lambda: ids(ada.status_context(post).descendants), [answer.id])
    same(ids(bob.status_context(answer).ancestors), [post.id])
    assert ada.status_update(post, "three", spoiler_text="careful").edited_at
    same(ada.status_source(post).text, "three")
    same(len(ada.status_history(post)), 2)
    assert ada.status_pin(post).pinned
    same(ids(ada.account_statuses(ada.id, pinned=True)), [post.id])
    assert not ada.status_unpin(post).pinned
    assert ada.status_mute(post).muted
    assert not ada.status_unmute(post).muted
    same(ada.status_delete(post).text, "three")
    fails(MastodonNotFoundError, ada.status, post)


def kill():
    requests.post(URL + "/kill").raise_for_status()


def paging():
    made = [cleo.toot(f"number {n}").id for n in range(5)][::-1]
    first = cleo.account_statuses(cleo.id, limit=2)
    same(ids(cleo.fetch_remaining(first)), made)
    same(ids(cleo.fetch_previous(cleo.fetch_next(first))), made[:2])
    same(ids(cleo.timeline_home(min_id=made[4], limit=2)), made[2:4])
    same(ids(cleo.timeline_home(since_id=made[4], limit=2)), made[:2])


def reactions():
    post = ada.toot("like me")
    assert bob.status_favourite(post).favourited
    assert bob.status_bookmark(post).bookmarked
    same(bob.status_reblog(post).reblog.id, post.id)
    same((ids(bob.favourites()), ids(bob.bookmarks())), ([post.id], [post.id]))
    eventually(lambda: ids(ada.status_favourited_by(post) + ada.status_reblogged_by(post)), [bob.id, bob.id])
    eventually(lambda: sorted(n.type for n in ada.notifications(types=["favourite", "reblog"])), ["favourite", "reblog"])
    newest = ada.notifications()[0]
    same(ada.notifications(id=newest.id).type, newest.type)
    ada.markers_set(["home", "notifications"], [post.id, newest.id])
    same(ada.markers_get(["home"]).home.last_read_id, post.id)
    ada.notifications_dismiss(newest)
    assert newest.id not in ids(ada.notifications())
    assert not bob.status_unfavourite(post).favourited
    assert not bob.status_unbookmark(post).bookmarked
    assert not bob.status_unreblog(post).reblogged


def media():
    picture = ada.media_post(PICTURE, description="grey", focus=(0, 0))
    same(ada.media_update(picture, description="all grey").description, "all grey")
    shown = ada.status_post("", media_ids=[picture], sensitive=True).media_attachments[0]
    same((shown.type, shown.meta.original.width), ("image", 64))
    eventually(lambda: requests.get(shown.preview_url).status_code, 200)


def polls():
    poll = ada.status_post("which?", poll=ada.make_poll(["red", "white"], 3600)).poll
    bob.poll_vote(poll, 1)
    same(bob.poll(poll).own_votes, [1])
    eventually(lambda: ada.poll(poll).votes_count, 1)


def scheduling():
    at = datetime.now(timezone.utc).replace(microsecond=0) + timedelta(hours=1)
    later = ada.status_post("later", scheduled_at=at)
    same(ids(ada.scheduled_statuses()), [later.id])
    later = ada.scheduled_status_update(later, at + timedelta(hours=1))
    same(ada.scheduled_status(later).scheduled_at, at + timedelta(hours=1))
    ada.scheduled_status_delete(later)
    same(ada.scheduled_statuses(), [])


def lists():
    friends = bob.list_update(bob.list_create("people"), "friends")
    bob.list_accounts_add(friends, [ada.id])
    same(([item.title for item in bob.lists()], ids(bob.list_accounts(friends)), ids(bob.account_lists(ada.id))), (["friends"], [ada.id], [friends.id]))
    post = ada.toot("for the list")
    eventually(lambda: ids(bob.timeline_list(friends, limit=1)), [post.id])
    bob.list_accounts_delete(friends, [ada.id])
    bob.list_delete(friends)
    same(bob.lists(), [])


def filters():
    word = bob.filter_create("raisin", ["home", "public"], expires_in=3600)
    same(bob.filter_update(word, phrase="currant").phrase, "currant")
    same(ids(bob.filters()), [word.id])
    bob.filter_delete(word)
    same(bob.filters(), [])


def conversations():
    post = ada.status_post("@bob psst", visibility="direct")
    eventually(lambda: [(c.last_status.id, c.unread) for c in bob.conversations()], [(post.id, True)])
    assert not bob.conversations_read(bob.conversations()[0]).unread
    fails(MastodonNotFoundError, cleo.status, post)


def streaming():
    events = queue.Queue()
    stream = bob.stream_user(CallbackStreamListener(notification_handler=events.put), run_async=True)
    eventually(stream.is_receiving, True)
    post = ada.toot("@bob live")
    while events.get(timeout=30).get("status", {}).get("id") != post.id:
        pass


def moderation():
    assert bob.report(ada.id, [ada.toot("rude")], "please look").id
    assert bob.account_mute(ada.id).muting
    assert bob.account_block(cleo.id).blocking
    same((ids(bob.mutes()), ids(bob.blocks())), ([ada.id], [cleo.id]))
    assert not bob.account_unmute(ada.id).muting
    assert not bob.account_unblock(cleo.id).blocking
    assert not ada.account_remove_from_followers(bob.id).followed_by


ada, bob, cleo = sign_up("ada"), sign_up("bob"), sign_up("cleo")
failed = False
for step in instance, profile, follows, statuses, kill, log_ins, paging, reactions, media, polls, scheduling, lists, filters, conversations, streaming, moderation:
    try:
        step()
    except Exception:
        traceback.print_exc()
        failed = True
sys.exit(failed)
