import { t } from '../core/i18n';
import { viewerID } from '../core/session';
import { Suggestions } from '../people/suggestions';
import { TrendingTags } from '../search/trends';
import { community, isShutOut } from '../store/community';

export function Sidebar() {
  const { name, description, picture, rules } = community.value;
  return (
    <aside id="aside" aria-label={t('Discover')}>
      <section class="card summary" id="about">
        {picture ? <img class="banner" src={picture.preview_url} alt="" /> : <div class="banner vineyard" />}
        <h2 dir="auto">{name}</h2>
        <p class="dim short" dir="auto">
          {description.split(/\n\s*\n/)[0] || t('Share posts, follow people and join the conversation.')}
        </p>
        <a href="/about">{rules.length > 0 ? t('About and rules') : t('About')}</a>
      </section>
      <div id="discover" key={viewerID.value}>
        {!isShutOut.value && <TrendingTags />}
        {viewerID.value && <Suggestions most={3} />}
      </div>
    </aside>
  );
}
