/** What the build tells the service worker about the app. Files are given by their URL. */
export interface Bundle {
  /** A digest of all files. */
  version: string;
  /** What the app's page refers to. A page that lacks one of them is from another version. */
  entries: string[];
  /** The files that are stored at once, each with its digest for subresource integrity. */
  required: Record<string, string>;
  /** The files that are stored once they are used. */
  optional: string[];
  /** The first segments of the app's paths. */
  sections: string[];
}
