// PLACEHOLDER: replace this file. Keep its exports' names and props.
export const Suggestions = (_: { most?: number }) => null;
