// Accounts that the viewer might follow.

import { useLoad } from '../core/load';
import './suggestions.css';

/** Is nothing until the suggestions and their code are there: every view can do without them. */
export function Suggestions({ most = 8 }: { most?: number }) {
  const { data } = useLoad(`suggestions ${most}`, async () => {
    const { readSuggestions, SuggestionList } = await import('./suggestion-list');
    return { all: await readSuggestions(most), SuggestionList };
  });
  return data ? <data.SuggestionList all={data.all} most={most} /> : null;
}
