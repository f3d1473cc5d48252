import { send } from './http';

/** Saves a file of the API. A link could not send the token. */
export async function download(url: string, name: string) {
  const href = URL.createObjectURL(await (await send('GET', url)).blob());
  Object.assign(document.createElement('a'), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
