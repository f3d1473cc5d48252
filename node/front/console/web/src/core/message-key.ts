/**
 * Returns the key of a message in a built catalogue: its FNV-1a hash. The English text is in the app already,
 * and would make a catalogue half as large again.
 */
export function messageKey(message: string, context = '') {
  let hash = 0x811c9dc5;
  for (const character of `${context}\x04${message}`) hash = Math.imul(hash ^ character.charCodeAt(0), 0x01000193);
  return hash >>> 0;
}
