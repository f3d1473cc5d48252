// The views by their paths. The server's list of the first segments is in index.go.

import type { ComponentType } from 'preact';
import { loadDeferredCatalog } from '../core/i18n';
import * as timelines from '../timelines/timelines';
import { MenuPage } from './navigation';
import { AfterLogin, ToFilters } from './redirects';

/** A view gets the values of its pattern's wildcards as props. */
export type View = ComponentType<never>;

export interface Route {
  pattern: string;
  /** Who may see it: everyone; visitors, unless the community is for members only; or members. */
  access: 'everyone' | 'visitors' | 'members';
  view: View | { load: () => Promise<View> };
  /** The routes of a group share one instance of their view while their wildcard "user" is the same. */
  group?: string;
}

const lazy = <M>(load: () => Promise<M>, pick: (module: M) => View) => ({ load: () => load().then(pick) });

/** Its messages load with it. tools/catalogs.ts lists its files. */
const rare: typeof lazy = (load, pick) =>
  lazy(
    () => Promise.all([load(), loadDeferredCatalog()]),
    ([module]) => pick(module),
  );

const login = () => import('../welcome/login');
const lists = () => import('../people/lists');
const tags = () => import('../timelines/tags');
const details = () => import('../posts/details');
const related = () => import('../people/related');
const messages = () => import('../messages/conversations');
const profile = lazy(
  () => import('../people/profile'),
  (m) => m.Profile,
);
const relatedPeople = lazy(related, (m) => m.Related);

/** What a visitor sees instead of a view for members. */
export const loginView = lazy(login, (m) => m.Login);

const route = (access: Route['access'], pattern: string, view: Route['view'], group?: string): Route => ({ access, pattern, view, group });

// {name} matches a segment, {name:a|b} one of these, and {name...} the rest of the path, which may be empty. The first match applies.
export const routes: Route[] = [
  route('members', '/', AfterLogin),
  route('everyone', '/menu', MenuPage),
  route(
    'everyone',
    '/about',
    lazy(
      () => import('../welcome/about'),
      (m) => m.About,
    ),
  ),
  route('members', '/login/{to...}', AfterLogin),
  route(
    'everyone',
    '/join',
    lazy(login, (m) => m.Join),
  ),
  route(
    'everyone',
    '/reset',
    lazy(login, (m) => m.Reset),
  ),
  route(
    'everyone',
    '/confirm',
    lazy(login, (m) => m.Confirmation),
  ),
  route(
    'everyone',
    '/sso',
    lazy(
      () => import('../welcome/sso'),
      (m) => m.SignOn,
    ),
  ),
  route(
    'members',
    '/welcome/{step...}',
    rare(
      () => import('../welcome/steps'),
      (m) => m.WelcomeSteps,
    ),
    'welcome',
  ),

  route('members', '/home', timelines.Home),
  route('visitors', '/public', timelines.Public),
  route('visitors', '/public/{scope:all}', timelines.Public),
  route('members', '/mentions', timelines.Mentions),
  route('members', '/bookmarks', timelines.Bookmarks),
  route('members', '/likes', timelines.Likes),
  route(
    'members',
    '/tags',
    lazy(tags, (m) => m.FollowedTags),
  ),
  route(
    'visitors',
    '/tags/{tag}',
    lazy(tags, (m) => m.Tagged),
  ),
  route(
    'members',
    '/lists',
    lazy(lists, (m) => m.Lists),
  ),
  route(
    'members',
    '/{_:lists|list}/{id}',
    lazy(lists, (m) => m.List),
  ),
  route(
    'visitors',
    '/search',
    lazy(
      () => import('../search/search'),
      (m) => m.Search,
    ),
    'search',
  ),

  route('members', '/{user:me}', profile),
  route('visitors', '/{user:@.+}', profile, 'profile'),
  route('visitors', '/{user:@.+}/{tab:with_replies|media}', profile, 'profile'),
  route('visitors', '/{user:@.+}/{tab:tagged}/{tag}', profile, 'profile'),
  route('visitors', '/{user:@.+}/{what:following|followers|friends|common}', relatedPeople),
  route('visitors', '/user/{user}', profile),
  route('visitors', '/user/{user}/{tab:replies|media}', profile),
  route('visitors', '/user/{user}/{tab:tagged}/{tag}', profile),
  route('visitors', '/user/{user}/{what:common}', relatedPeople),
  route('visitors', '/{what:following|followers|friends}/{user}', relatedPeople),
  route(
    'members',
    '/blocked',
    lazy(related, (m) => m.Blocked),
  ),
  route(
    'members',
    '/muted',
    lazy(related, (m) => m.Muted),
  ),

  route(
    'visitors',
    '/{_:@.+|post}/{id}',
    lazy(
      () => import('../posts/thread'),
      (m) => m.Thread,
    ),
  ),
  route(
    'visitors',
    '/{_:@.+|post}/{id}/{_:favourites|likes}',
    lazy(details, (m) => m.Likes),
  ),
  route(
    'visitors',
    '/{_:@.+|post}/{id}/{_:reblogs|reposts}',
    lazy(details, (m) => m.Reposts),
  ),
  route(
    'visitors',
    '/{_:@.+|post}/{id}/history',
    lazy(details, (m) => m.Versions),
  ),
  route(
    'members',
    '/share',
    lazy(
      () => import('../compose/share'),
      (m) => m.Share,
    ),
  ),
  route(
    'members',
    '/scheduled',
    rare(
      () => import('../compose/scheduled'),
      (m) => m.Scheduled,
    ),
  ),

  route(
    'members',
    '/notifications/requests',
    rare(
      () => import('../notifications/requests'),
      (m) => m.Requests,
    ),
  ),
  route(
    'members',
    '/notifications/{tab...}',
    lazy(
      () => import('../notifications/notifications'),
      (m) => m.Notifications,
    ),
    'notifications',
  ),
  route(
    'members',
    '/messages',
    lazy(messages, (m) => m.Conversations),
  ),
  route(
    'members',
    '/messages/post/{id}',
    lazy(messages, (m) => m.ConversationOf),
  ),
  route(
    'members',
    '/messages/{id}',
    lazy(messages, (m) => m.Conversation),
  ),
  route(
    'members',
    '/channel/{name}',
    rare(
      () => import('../messages/channel'),
      (m) => m.Channel,
    ),
  ),

  route(
    'members',
    '/settings/{path...}',
    rare(
      () => import('../settings/settings'),
      (m) => m.Settings,
    ),
    'settings',
  ),
  route('members', '/filters', ToFilters),
  route(
    'members',
    '/jobs/{path...}',
    rare(
      () => import('../jobs/jobs'),
      (m) => m.Jobs,
    ),
  ),
  route(
    'members',
    '/moderation/{path...}',
    rare(
      () => import('../moderation/moderation'),
      (m) => m.Moderation,
    ),
    'moderation',
  ),
  route(
    'everyone',
    '/cluster/{path...}',
    lazy(
      () => import('../cluster/cluster'),
      (m) => m.Cluster,
    ),
  ),
];

function decode(text: string) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function matchPattern(pattern: string, segments: string[]) {
  const wanted = pattern.split('/').filter(Boolean);
  const values: Record<string, string> = {};
  for (const [i, want] of wanted.entries()) {
    const [, name, rest, choices = '.+'] = /^\{(\w+)(\.\.\.)?(?::(.+))?\}$/.exec(want) ?? [];
    if (name && rest) return { ...values, [name]: segments.slice(i).join('/') }; // still escaped
    const value = decode(segments[i] ?? '');
    if (name ? !new RegExp(`^(${choices})$`).test(value) : value !== want) return undefined;
    if (name) values[name] = value;
  }
  return segments.length === wanted.length ? values : undefined;
}

/** Returns the route of a path, and the values of its wildcards. */
export function match(path: string) {
  const segments = path.split('/').filter(Boolean);
  if (path.endsWith('.rss')) return undefined;
  for (const route of routes) {
    const values = matchPattern(route.pattern, segments);
    if (values) return { route, values };
  }
  return undefined;
}
