// The community's settings, for the forms that change them.

import { api } from '../core/api';
import { useLoad } from '../core/load';
import type { Schemas } from '../core/types';
import { loadCommunity } from '../store/community';

export type Settings = Required<Schemas['Settings']>;
export type SaveSettings = (wanted: Schemas['SettingsPatch']) => Promise<void>;

const defaults = {
  federation: 'off',
  federation_domain: '',
  handle_domain: '',
  signed_fetches: false,
  remote_days: 30,
  restrict_moderators: false,
  require_email: false,
  proof_of_work: false,
  ip_days: 0,
  require_staff_two_factor: false,
  single_sign_on: {},
  publish_peers: false,
  publish_blocks: 'nobody',
  publish_block_reasons: 'nobody',
  approval_when_unattended: false,
} as const;

/** Returns the current settings, and a function that saves. It sends only changes, so that an outdated page does not undo another admin's. */
export function useSettings() {
  const loaded = useLoad<Settings>('moderation settings', async () => ({ ...defaults, ...(await api.get('/v1/moderation/settings')) }));
  const save: SaveSettings = async (wanted) => {
    const shown = loaded.data;
    const known = new Map(Object.entries(shown ?? {}));
    const body = Object.fromEntries(Object.entries(wanted).filter(([name, value]) => value !== known.get(name)));
    if (!shown || Object.keys(body).length === 0) return;
    const { federation_domain = '' } = await api.patch('/v1/moderation/settings', { body });
    loaded.set({ ...shown, ...body, federation_domain }); // not the response: the form does not show what others have changed
    await loadCommunity();
  };
  return [loaded, save] as const;
}
