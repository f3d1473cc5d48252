import { send } from './http';

/** Saves a file of the API. A link could not send the token. */
export const download = async (url: string, name: string) => save(await send('GET', url), name);

export async function save(response: Response, name: string) {
  const href = URL.createObjectURL(await response.blob());
  Object.assign(document.createElement('a'), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
