/** tools/emoji.ts makes this module. Keywords and shortcodes are separated by spaces. */
declare module 'virtual:emoji' {
  type Named = [emoji: string, name: string, keywords: string];

  export const english: () => Promise<[...Named, shortcodes: string, group: number, version: number, ...tones: string[]][]>;

  /** By language. */
  export const translated: Record<string, () => Promise<Named[]>>;
}
