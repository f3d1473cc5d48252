// PLACEHOLDER: replace this file. Keep its exports' names and props.
export const TrendingTags = () => null;
