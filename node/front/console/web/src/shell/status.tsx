// Whether the server responds, and its name for the operator.

import { computed, signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { api } from '../core/api';
import { ignore, isReachable } from '../core/http';
import { t } from '../core/i18n';
import { refresh, streamState, useEvent } from '../core/live';
import { isApart, operatorToken } from '../core/operator';
import { preferences } from '../core/preferences';
import { section } from '../core/router';
import type { Schemas } from '../core/types';

export const showsCluster = computed(
  () => !isApart && Boolean(preferences.serverDetails.value || operatorToken.value || section.value === 'cluster'),
);

const retryInterval = 3000;
const health = signal<Schemas['Health']>();

export function NodeStatus() {
  const token = isApart ? '' : operatorToken.value;
  async function check() {
    health.value = token ? await api.get('/v1/cluster/health', {}, { token }).catch(ignore) : undefined; // Lost says so
  }
  useEvent('refresh', check);
  useEffect(() => void check(), [token]);
  const { name, node = '', status } = (isReachable.value && health.value) || {};
  return (
    <>
      <span id="live" class={`pill ${streamState.value}`} title={t('Status of live updates')}>
        {{ live: t('live'), reconnecting: t('reconnecting…'), off: '' }[streamState.value]}
      </span>
      <span id="node" class={`pill ${status ?? ''}`} title={status && t('This page is served by node {name}.', { name: name ?? node })}>
        {name ?? node.slice(-8)}
      </span>
    </>
  );
}

/** Says that the server cannot be reached, and looks for it until it can. */
export function Lost() {
  const isLost = !isReachable.value;
  useEffect(() => {
    if (!isLost) return;
    const timer = setInterval(() => document.hidden || api.get('/healthz').catch(ignore), retryInterval);
    return () => {
      clearInterval(timer);
      void refresh();
    };
  }, [isLost]);
  return (
    <p id="lost" role="alert" hidden={!isLost}>
      {t('Cannot reach the server. Your drafts are saved, and this page will reconnect automatically.')}
    </p>
  );
}
