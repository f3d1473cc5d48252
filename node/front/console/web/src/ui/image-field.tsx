import { useId } from 'preact/hooks';
import { checkMediaSize } from '../core/file-size';
import { call, upload } from '../core/http';
import { t } from '../core/i18n';
import { attempt, Button } from './button';
import { say } from './toast';
import { allowedPicture } from './user';

/** Phones convert photos to one of these formats when uploading. */
export const pictureTypes = 'image/jpeg,image/png,image/gif,image/webp';

interface Props {
  label: string;
  /** avatar is shown round. The file input's ID is NAME-file. */
  name: string;
  /** Takes PUT and DELETE. */
  url: string;
  current: string | undefined;
  /** Reads again what current comes from. */
  onChange: () => unknown;
}

/** An image, with buttons that replace or remove it right away. */
export function ImageField({ label, name, url, current, onChange }: Props) {
  const labelID = useId();
  const src = allowedPicture(current);
  async function change(request: Promise<unknown>, done: string) {
    await request;
    await onChange();
    say(done);
  }
  async function take(input: HTMLInputElement) {
    const [file] = input.files ?? [];
    if (file) await attempt(() => checkMediaSize(file).then(() => change(upload('PUT', url, file), t('Image updated'))));
    input.value = '';
  }
  return (
    <div class="field image">
      <span class="label" id={labelID}>
        {label}
      </span>
      <div class="row">
        <span class={`sample ${name}`}>{src && <img src={src} alt={label} />}</span>
        <label class="button">
          {t('Upload…')}
          <input
            id={`${name}-file`}
            type="file"
            accept={pictureTypes}
            class="visually-hidden"
            aria-describedby={labelID}
            onChange={(event) => take(event.currentTarget)}
          />
        </label>
        {current && (
          <Button class="quiet" aria-describedby={labelID} onClick={() => change(call('DELETE', url), t('Image removed'))}>
            {t('Remove')}
          </Button>
        )}
      </div>
    </div>
  );
}
