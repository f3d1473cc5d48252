// PLACEHOLDER: replace this file. Keep its exports' names and props.
/** Shows a toast for a notification that arrives while another view is open. */
export function announceNotifications() {}
