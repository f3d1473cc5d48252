import { api } from '../core/api';
import { duration, plural, t } from '../core/i18n';
import { useLoad } from '../core/load';
import type { Schemas } from '../core/types';
import { confirmAction } from '../ui/dialog';
import { Check, Form, Input, Select, Submit, type Values } from '../ui/form';
import { Await } from '../ui/page';
import { say } from '../ui/toast';
import { Group } from './parts';

const ages = (current: number) => ({
  ...Object.fromEntries([7, 14, 30, 60, 90, 180, 365, 730, current].map((days) => [days, duration(days, 'day')])),
  0: t('Never'),
});

const Threshold = ({ label, name, value }: { label: string; name: string; value?: number }) => (
  <Input type="number" min={1} max={1_000_000} label={label} name={name} defaultValue={String(value ?? '')} />
);

async function countPosts(body: Schemas['AutoDelete'], after?: string): Promise<number> {
  const { posts, next } = await api.post('/v1/auto-delete/count', { body, after });
  return next ? posts + (await countPosts(body, next)) : posts;
}

/** Says how many posts a rule deletes, and asks. */
export async function confirmRule(rule: Schemas['AutoDelete']) {
  const loss = plural(
    await countPosts(rule),
    'This deletes {count} post now, and others as they age. It cannot be undone.',
    'This deletes {count} posts now, and others as they age. It cannot be undone.',
  );
  return confirmAction({ title: t('Delete your old posts, starting now?'), verb: t('Delete') }, loss);
}

export function AutoDelete() {
  const stored = useLoad('automatic deletion', () => api.get('/v1/auto-delete'));

  async function save(values: Values) {
    const body = {
      days: Number(values.days),
      delete_pinned: !values.pinned,
      delete_direct: !values.direct,
      delete_liked: !values.liked,
      delete_bookmarked: !values.bookmarked,
      keep_polls: Boolean(values.polls),
      keep_media: Boolean(values.media),
      keep_likes: Number(values.keep_likes ?? 0),
      keep_reposts: Number(values.keep_reposts ?? 0),
    };
    if (body.days > 0 && !(await confirmRule(body))) return;
    stored.set(await api.put('/v1/auto-delete', { body }));
    say(t('Changes saved'));
  }

  return (
    <Group help={t('Your old posts and reposts are deleted a few at a time. Other servers may keep their copies.')}>
      <Await value={stored}>
        {(now) => (
          <Form id="auto-delete" label={t('Automatic deletion')} draft={false} onSubmit={save}>
            <Select name="days" label={t('Delete posts after')} options={ages(now.days)} defaultValue={String(now.days)} />
            <Check name="pinned" label={t('Keep pinned posts')} defaultChecked={!now.delete_pinned} />
            <Check name="direct" label={t('Keep direct messages')} defaultChecked={!now.delete_direct} />
            <Check name="liked" label={t('Keep posts that you liked')} defaultChecked={!now.delete_liked} />
            <Check name="bookmarked" label={t('Keep posts that you bookmarked')} defaultChecked={!now.delete_bookmarked} />
            <Check name="polls" label={t('Keep polls')} defaultChecked={now.keep_polls} />
            <Check name="media" label={t('Keep posts with media')} defaultChecked={now.keep_media} />
            <Threshold name="keep_likes" label={t('Keep posts with at least this many likes')} value={now.keep_likes} />
            <Threshold name="keep_reposts" label={t('Keep posts with at least this many reposts')} value={now.keep_reposts} />
            <Submit>{t('Save changes')}</Submit>
          </Form>
        )}
      </Await>
    </Group>
  );
}
