// PLACEHOLDER: replace this file. Keep its exports' names and props.
/** The moderators’ notices and the unread announcements, above Home. */
export const HomeNotices = () => null;
/** The notices alone, for Settings. */
export const Notices = () => null;
