// PLACEHOLDER: replace this file. Keep its exports' names and props.
/** Uploads and follows an import of follows and the like, also from Mastodon’s CSV files. Settings and the welcome show it. */
export const ImportForm = () => null;
