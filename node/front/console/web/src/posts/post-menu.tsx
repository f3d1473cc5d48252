import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { editPost, quotePost, redraftPost } from '../compose/open';
import { t } from '../core/i18n';
import { isStaff, viewerID } from '../core/session';
import type { Post } from '../core/types';
import type { HeldPost } from '../store/posts';
import { relationTo, setBlocking, setMuting } from '../store/relations';
import { userOf } from '../store/users';
import { copy } from '../ui/clipboard';
import { MenuItem, MenuLink } from '../ui/menu';
import { asMember, deletePost, pathOf, revokeQuote, toggleBookmark, togglePin, toggleThreadMute } from './actions';
import { isShareable } from './summary';

/** Who has begun the thread in which a post is shown. */
export const ThreadAuthor = createContext<string | undefined>(undefined);

const Own = ({ post }: { post: Post }) => (
  <>
    {post.visibility !== 'direct' && (
      <MenuItem icon="pin" data-act="pin" onClick={() => togglePin(post)}>
        {post.pinned ? t('Unpin from profile') : t('Pin to profile')}
      </MenuItem>
    )}
    <MenuItem icon="write" data-act="edit" onClick={() => editPost(post)}>
      {t('Edit')}
    </MenuItem>
    {post.visibility !== 'direct' && (
      <MenuItem icon="reply" data-act="replies" onClick={async () => (await import('./replies')).askWhoMayReply(post)}>
        {t('Who may reply')}
      </MenuItem>
    )}
    <MenuItem icon="repost" data-act="redraft" onClick={() => redraftPost(post)}>
      {t('Delete and redraft')}
    </MenuItem>
    <MenuItem icon="trash" data-act="remove" class="danger" onClick={() => deletePost(post)}>
      {t('Delete')}
    </MenuItem>
  </>
);

function Others({ held, post }: { held: HeldPost; post: Post }) {
  const author = userOf(post.author);
  const { muting, blocking } = relationTo(author.id) ?? {};
  const name = `\u2066@${author.username}\u2069`; // left to right, also in Arabic
  const first = useContext(ThreadAuthor);
  const canHide = post.visibility !== 'direct' && post.author !== first && [first, post.reply_to_author].includes(viewerID.value);
  const safety = () => import('../people/safety');
  return (
    <>
      {canHide && (
        <MenuItem icon="hide" data-act="hide-reply" onClick={async () => (await import('./replies')).toggleHidden(post)}>
          {post.viewer?.hidden ? t('Unhide reply') : t('Hide reply')}
        </MenuItem>
      )}
      {post.quote && held.quoted?.post.value?.author === viewerID.value && (
        <MenuItem icon="quote" data-act="revoke" onClick={() => revokeQuote(post)}>
          {t('Remove my post from this quote')}
        </MenuItem>
      )}
      <MenuItem
        icon="mute"
        data-act="mute-author"
        onClick={async () => (muting ? setMuting(author.id, false) : (await safety()).askToMute(author))}
      >
        {muting ? t('Unmute {name}', { name }) : t('Mute {name}', { name })}
      </MenuItem>
      <MenuItem
        icon="block"
        data-act="block"
        onClick={async () => (blocking ? setBlocking(author.id, false) : (await safety()).askToBlock(author))}
      >
        {blocking ? t('Unblock {name}', { name }) : t('Block {name}', { name })}
      </MenuItem>
      <MenuItem icon="flag" data-act="report" class="danger" onClick={async () => (await safety()).askToReport(author, post)}>
        {t('Report post')}
      </MenuItem>
      {isStaff.value && (
        <MenuLink icon="shield" href={`/moderation/post/${post.id}`}>
          {t('Moderate')}
        </MenuLink>
      )}
    </>
  );
}

/** The items of a post's menu. */
export function PostMenu({ held, post }: { held: HeldPost; post: Post }) {
  const path = pathOf(post);
  return (
    <>
      <MenuItem icon="link" data-act="copy" onClick={() => copy(post.origin?.url ?? location.origin + path)}>
        {t('Copy link')}
      </MenuItem>
      {post.origin && (
        <MenuLink icon="external" href={post.origin.url} isExternal>
          {t('View the original')}
        </MenuLink>
      )}
      {isShareable(post) && !post.viewer?.quote_denied && (
        <MenuItem icon="quote" data-act="quote" onClick={() => asMember(() => quotePost(post))}>
          {t('Quote')}
        </MenuItem>
      )}
      {viewerID.value && (
        <>
          <MenuItem icon="bookmark" data-act="bookmark" onClick={() => toggleBookmark(held)}>
            {post.viewer?.bookmarked ? t('Remove bookmark') : t('Bookmark')}
          </MenuItem>
          <MenuItem icon="bell" data-act="mute" onClick={() => toggleThreadMute(post)}>
            {post.viewer?.muted ? t('Unmute thread') : t('Mute thread')}
          </MenuItem>
          <hr />
          {viewerID.value === post.author ? <Own post={post} /> : <Others held={held} post={post} />}
        </>
      )}
    </>
  );
}
