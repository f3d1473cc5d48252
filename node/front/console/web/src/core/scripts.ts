// The security policy lets a page start a worker only from a URL that a trusted types policy has made.

interface TrustedTypes {
  createPolicy(name: string, rules: { createScriptURL(url: string): string }): { createScriptURL(url: string): string };
}

const policy = (globalThis as { trustedTypes?: TrustedTypes }).trustedTypes?.createPolicy('worker', { createScriptURL: (url) => url });

/** Marks the URL of one of the app's own scripts as trusted. */
export const workerURL = (url: string) => policy?.createScriptURL(url) ?? url;
