import { useLayoutEffect } from 'preact/hooks';
import { navigate } from '../core/router';

/** Leads on to another view, which takes this one's place in the history. */
export function Redirect({ to }: { to: string }) {
  useLayoutEffect(() => navigate(to, { replace: true }), [to]);
  return null;
}

/** Leads on to a path, or to Home. A visitor is shown the login first, as for every view of members. */
export const AfterLogin = ({ to = '' }: { to?: string }) => <Redirect to={`/${to.replace(/^[/\\]+/, '') || 'home'}${location.search}`} />;

export const ToFilters = () => <Redirect to="/settings/filters" />;
