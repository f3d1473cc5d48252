// The operators' dashboard. It draws its own elements, and is in English like the rest of operating a cluster.

import '../../../assets/operator.css';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { operator } from '../../../assets/operator.js';
import { t } from '../core/i18n';
import { isApart, operatorToken } from '../core/operator';
import { Empty, Page, useTitle } from '../ui/page';

function Dashboard({ path }: { path: string }) {
  const ref = useRef<HTMLDivElement>(null);
  const token = operatorToken.value;
  useTitle(t('Cluster'));
  useLayoutEffect(() => {
    const { node, close }: { node: Node; close?: () => void } = operator(path);
    ref.current?.replaceChildren(node);
    return close;
  }, [path, token]);
  return <div ref={ref} class="dashboard" lang="en" dir="ltr" />;
}

export const Cluster = ({ path }: { path: string }) =>
  isApart ? (
    <Page title={t('Cluster')}>
      <Empty>
        {t('The cluster dashboard is only available at this node’s --admin address or, if it has none, at its --http address.')}
      </Empty>
    </Page>
  ) : (
    <Dashboard path={path} />
  );
