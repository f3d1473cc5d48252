// The server's limits on a post, and how it counts.

export const maxText = 5000;
export const maxOptions = 10;
export const maxAttachments = 4;
export const maxDescription = 10_000;
const maxWarning = 500;
const linkLength = 23;

const segmenter = 'Segmenter' in Intl ? new Intl.Segmenter() : undefined;
const clusters = (text: string) => [...(segmenter?.segment(text) ?? text)].length;
const asLink = (address: string) => 'x'.repeat(Math.min(clusters(address), linkLength));

/**
 * Counts characters as readers see them, a link as at most 23, and a mention without its domain. Only the
 * server knows all top-level domains, which links without a scheme need.
 */
const lengthOf = (text: string) =>
  clusters(
    text
      .replace(/https?:\/\/\S+/gi, asLink)
      .replace(/(@\w[\w.-]*)@[\p{L}\p{N}_.-]*[\p{L}\p{N}_]/gu, '$1')
      .replace(/(?<![\w.@+-])[\w.@+-]+\.[a-z]{2,}\b(?:[/?#]\S*[\w/])?/g, asLink),
  );

/** A long warning shares the limit of the text. */
export function charactersLeft({ text, warning = '' }: { text: string; warning?: string }) {
  const inWarning = lengthOf(warning);
  return maxText - lengthOf(text) - (inWarning > maxWarning ? inWarning : 0);
}
