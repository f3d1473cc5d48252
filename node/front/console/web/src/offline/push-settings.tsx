// PLACEHOLDER: replace this file. Keep its exports' names and props.
/** The card in Settings > Notifications that turns Web Push on and off for this browser. */
export const PushSettings = () => null;
