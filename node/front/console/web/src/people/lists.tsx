// The member's lists, and the timeline of one.

import { api } from '../core/api';
import { plural, t } from '../core/i18n';
import { useLoad } from '../core/load';
import { messageKey } from '../core/message-key';
import { navigate } from '../core/router';
import { holdUsers } from '../store/users';
import type { Query } from '../timelines/feed';
import { PostFeed } from '../timelines/feed-view';
import { Button } from '../ui/button';
import { Icon } from '../ui/icon';
import { Menu, MenuItem } from '../ui/menu';
import { Await, Empty, Page, Pending } from '../ui/page';
import { deleteList, editList, editMembers } from './list-editor';
import { NewList, readLists } from './list-picker';
import './people.css';

export function Lists() {
  const lists = useLoad('lists', () => readLists());
  return (
    <Page title={t('Lists')}>
      <div class="card">
        <NewList
          help={t('A list is a timeline of accounts that you choose. Only you can see it.')}
          onMade={({ id }) => navigate(`/lists/${id}`)}
        />
      </div>
      <Await value={lists}>
        {(all) =>
          all.length === 0 ? (
            <Empty icon="list">{t('You have no lists yet.')}</Empty>
          ) : (
            <ul class="plain feed links list-links">
              {all.map(({ id, title, exclusive }) => (
                <li key={id}>
                  <a href={`/lists/${id}`}>
                    <Icon name="list" />
                    <span class="grow">
                      <bdi>{title}</bdi>
                      {exclusive && <small class="line">{t('Hidden from Home')}</small>}
                    </span>
                    <Icon name="next" />
                  </a>
                </li>
              ))}
            </ul>
          )
        }
      </Await>
    </Page>
  );
}

/** A list has few enough members to read them all. */
async function readMembers(id: string, cursor?: string): Promise<string[]> {
  const { items, next } = await api.get('/v1/lists/{id}/members', { id, cursor, limit: 100 });
  holdUsers(items);
  return [...items.map((u) => u.id), ...(next ? await readMembers(id, next) : [])];
}

export function List({ id }: { id: string }) {
  const loaded = useLoad(`list ${id}`, () => Promise.all([api.get('/v1/lists/{id}', { id }), readMembers(id)]));
  if (!loaded.data) return <Pending value={loaded} />;
  const [list, members] = loaded.data;
  const showMembers = () => editMembers(list, members, loaded.reload);
  const source = {
    // Other members make another timeline, down to its oldest post. They are hashed, because the key is stored.
    key: `list ${id} ${list.replies_policy} ${messageKey(members.join())}`,
    isTimeline: true,
    hasContext: true,
    read: (query: Query) => api.get('/v1/timelines/lists/{id}', { ...query, id, concise: true }),
  };
  const actions = (
    <>
      <Button id="list-members" class="small" onClick={showMembers}>
        {plural(members.length, '{count} member', '{count} members')}
      </Button>
      <Menu class="tool">
        <MenuItem icon="settings" data-act="edit" onClick={() => editList(list, loaded.reload)}>
          {t('List settings')}
        </MenuItem>
        <MenuItem icon="trash" data-act="remove" class="danger" onClick={() => deleteList(list)}>
          {t('Delete list')}
        </MenuItem>
      </Menu>
    </>
  );
  const nothing = (
    <>
      <Empty icon="list">{t('No posts here yet. Add accounts to the list.')}</Empty>
      <Button class="main" onClick={showMembers}>
        {t('Add accounts')}
      </Button>
    </>
  );
  return (
    <Page title={list.title} back="/lists" actions={actions}>
      <PostFeed source={source} channel={`concise:list:${id}`} keepsPlace nothing={nothing} />
    </Page>
  );
}
