// @ts-check
// An ActivityPub server made with Fedify, which fedify_test.go drives. Fedify signs, verifies, writes and
// parses everything. The account fay signs by RFC 9421 and delivers to shared inboxes. The account cal signs
// by draft-cavage and delivers to personal ones.
//
// Usage: node fedify.mjs ORIGIN. It prints its port, on which it expects a proxy that serves ORIGIN. Then it
// answers each line {"command", "input"} with a line {"output"} or {"error"}.
import dns from "node:dns";
import { once } from "node:events";
import { createServer } from "node:http";
import { syncBuiltinESMExports } from "node:module";
import { createInterface } from "node:readline";
import { buffer } from "node:stream/consumers";
import { createFederation, LanguageString, MemoryKvStore } from "@fedify/fedify";
import * as vocab from "@fedify/vocab";
import { Temporal } from "temporal-polyfill"; // comes with Fedify

/** @typedef {"fay" | "cal"} Name */
/** @typedef {Record<string, unknown>} Description */
/** @typedef {{name?: string, summary?: string, icon?: string, locked?: boolean, fields?: Record<string, string>, pinned?: string[]}} Profile */
/**
 * @typedef {object} Post
 * @property {string} id
 * @property {Name} from
 * @property {"Note" | "Question" | "Article" | "Video" | "Event"} [type]
 * @property {string[]} [to]
 * @property {string[]} [cc]
 * @property {string} [name]
 * @property {string} [content]
 * @property {string} [language]
 * @property {string} [summary]
 * @property {string} [inReplyTo]
 * @property {string[]} [replies]
 * @property {string} [quote]
 * @property {string[]} [canQuote]
 * @property {Record<string, string>} [mentions] URIs by name
 * @property {string[]} [hashtags]
 * @property {Record<string, string>} [emoji] URLs by name
 * @property {Record<string, string>} [images] URLs by description
 * @property {Record<string, number>} [options] votes by name
 */

const origin = process.argv[2];

// Nothing may leave the machine, so no other name than localhost is resolved.
/** @type {string[]} */
const refusedHosts = [];
for (const resolver of [dns, dns.promises]) {
  /** @type {Function} */
  const lookup = resolver.lookup;
  Object.assign(resolver, {
    lookup(/** @type {string} */ host, /** @type {unknown[]} */ ...rest) {
      if (host === "localhost" || host === "127.0.0.1") return lookup("127.0.0.1", ...rest);
      refusedHosts.push(host);
      throw new Error(`${host} is outside this machine`);
    },
  });
}
syncBuiltinESMExports();

async function newAccount() {
  const rsa = { name: "RSASSA-PKCS1-v1_5", modulusLength: 2048, publicExponent: new Uint8Array([1, 0, 1]), hash: "SHA-256" };
  const keys = await Promise.all([rsa, "Ed25519"].map((algorithm) => crypto.subtle.generateKey(algorithm, true, ["sign", "verify"])));
  return { keys: /** @type {CryptoKeyPair[]} */ (keys), profile: /** @type {Profile} */ ({}) };
}

const accounts = new Map([["fay", await newAccount()], ["cal", await newAccount()]]);
/** What this server has written or received, by id. @type {Map<string, vocab.Object>} */
const objects = new Map();
/** The activities whose signature Fedify has verified. @type {Description[]} */
const received = [];

const url = (/** @type {string | undefined} */ s) => (s ? new URL(s) : null);
const urls = (/** @type {string[]} */ all = []) => all.map((s) => new URL(s));
const hrefs = (/** @type {readonly URL[]} */ all) => all.map((u) => u.href);
/** Embeds an object if it is known. */
const embed = (/** @type {string | undefined} */ id) => objects.get(id ?? "") ?? url(id);

/** @template T @param {AsyncIterable<T>} items */
async function collect(items) {
  const all = [];
  for await (const item of items) all.push(item);
  return all;
}

/** @param {import("@fedify/fedify").Context<void>} ctx @param {string} name */
async function actor(ctx, name) {
  const profile = accounts.get(name)?.profile;
  if (!profile) return null;
  const keys = await ctx.getActorKeyPairs(name);
  return new vocab.Person({
    id: ctx.getActorUri(name),
    preferredUsername: name,
    name: profile.name,
    summary: profile.summary,
    icon: profile.icon ? new vocab.Image({ url: url(profile.icon) }) : null,
    attachments: Object.entries(profile.fields ?? {}).map(([name, value]) => new vocab.PropertyValue({ name, value })),
    manuallyApprovesFollowers: profile.locked,
    inbox: ctx.getInboxUri(name),
    endpoints: new vocab.Endpoints({ sharedInbox: ctx.getInboxUri() }),
    outbox: ctx.getOutboxUri(name),
    featured: ctx.getFeaturedUri(name),
    followers: new URL(`${ctx.getActorUri(name)}/followers`),
    publicKey: keys[0].cryptographicKey,
    assertionMethods: keys.map((key) => key.multikey),
  });
}

/** Does not remember which kind of signature a server prefers, since Fedify changes that even after a 404. */
class Store extends MemoryKvStore {
  /** @param {Parameters<MemoryKvStore["set"]>} entry */
  async set(...entry) {
    if (!entry[0].includes("httpMessageSignaturesSpec")) await super.set(...entry);
  }
}

/** @param {import("@fedify/fedify").HttpMessageSignaturesSpec} firstKnock the kind of signature that it tries first */
function newFederation(firstKnock) {
  const federation = createFederation({ kv: new Store(), origin, firstKnock, allowPrivateAddress: true, documentLoaderTimeout: { minutes: 1 } });
  federation.setActorDispatcher("/users/{identifier}", actor).setKeyPairsDispatcher((_, name) => accounts.get(name)?.keys ?? []);
  federation.setObjectDispatcher(vocab.Object, "/objects/{id}", (_, { id }) => objects.get(`${origin}/objects/${id}`) ?? null);
  federation.setFeaturedDispatcher("/users/{identifier}/featured", (_, name) => ({
    items: (accounts.get(name)?.profile.pinned ?? []).flatMap((id) => objects.get(id) ?? []),
  }));
  federation.setOutboxDispatcher("/users/{identifier}/outbox", (ctx, name) => ({
    items: [...objects.values()]
      .filter((post) => post.attributionId?.href === ctx.getActorUri(name).href && hrefs(post.toIds).includes(vocab.PUBLIC_COLLECTION.href))
      .map((post) => new vocab.Create({ id: url(`${post.id}#create`), actor: post.attributionId, tos: post.toIds, object: post })),
  }));
  federation.setInboxListeners("/users/{identifier}/inbox", "/inbox")
    .on(vocab.Activity, async (ctx, activity) => {
      objects.set(String(activity.id), activity);
      received.push(await describe(activity, ctx));
    })
    .onError((_, error) => console.error(error));
  return federation;
}

const federations = { fay: newFederation("rfc9421"), cal: newFederation("draft-cavage-http-signatures-12") };

/** Returns the context of an account, and the loaders with which it signs its fetches. @param {Name} name */
async function as(name) {
  const ctx = federations[name].createContext(new URL(origin), undefined);
  return { ctx, loaders: { contextLoader: ctx.contextLoader, documentLoader: await ctx.getDocumentLoader({ identifier: name }) } };
}

/**
 * Returns what Fedify's vocabulary has understood of an object.
 * @param {unknown} o
 * @param {import("@fedify/vocab").TraverseCollectionOptions} loaders
 * @returns {Promise<Description>}
 */
async function describe(o, { documentLoader, contextLoader }) {
  const loaders = { documentLoader, contextLoader };
  const each = async (/** @type {AsyncIterable<unknown>} */ items) => Promise.all((await collect(items)).map((item) => describe(item, loaders)));
  const type = o?.constructor.name;
  if (o instanceof vocab.Link) return { type, name: o.name?.toString(), href: o.href };
  if (o instanceof vocab.PropertyValue) return { type, name: o.name?.toString(), value: o.value?.toString() };
  if (!(o instanceof vocab.Object)) return { type };
  /** @type {Description} */
  const d = {
    type, id: o.id, url: o.url, name: o.name?.toString(), summary: o.summary?.toString(), content: o.content?.toString(), mediaType: o.mediaType,
    language: o.contents.find((content) => content instanceof LanguageString)?.locale.toString(),
    attributedTo: o.attributionId, to: o.toIds, cc: o.ccIds, inReplyTo: o.replyTargetId, replies: o.repliesId, sensitive: o.sensitive,
    published: o.published?.epochMilliseconds, updated: o.updated?.epochMilliseconds, endTime: o.endTime?.epochMilliseconds,
    icon: (await o.getIcon(loaders))?.url, tags: await each(o.getTags(loaders)), attachments: await each(o.getAttachments(loaders)),
    canQuote: o.interactionPolicy?.canQuote?.automaticApprovals,
  };
  if (o instanceof vocab.Note || o instanceof vocab.Question) Object.assign(d, { quote: o.quoteId, quoteUrl: o.quoteUrl, quoteAuthorization: o.quoteAuthorizationId });
  if (o instanceof vocab.QuoteAuthorization) Object.assign(d, { interactingObject: o.interactingObjectId, interactionTarget: o.interactionTargetId });
  if (o instanceof vocab.Document) Object.assign(d, { width: o.width, height: o.height });
  if (o instanceof vocab.Collection) d.totalItems = o.totalItems;
  if (vocab.isActor(o)) {
    Object.assign(d, {
      username: o.preferredUsername?.toString(), locked: o.manuallyApprovesFollowers, discoverable: o.discoverable, keyOwner: (await o.getPublicKey(loaders))?.ownerId,
      sharedInbox: o.endpoints?.sharedInbox, outbox: o.outboxId, featured: o.featuredId, followers: o.followersId, following: o.followingId,
    });
  }
  if (o instanceof vocab.Question) {
    const votes = async (/** @type {AsyncIterable<vocab.Object>} */ options) =>
      Promise.all((await collect(options)).map(async (option) => `${option.name}: ${(await option.getReplies(loaders))?.totalItems}`));
    Object.assign(d, { oneOf: await votes(o.getExclusiveOptions(loaders)), anyOf: await votes(o.getInclusiveOptions(loaders)), voters: o.voters });
  } else if (o instanceof vocab.Activity) {
    const carriesObject = o instanceof vocab.Create || o instanceof vocab.Update || o instanceof vocab.Undo;
    Object.assign(d, { actor: o.actorId, target: o.targetId, result: o.resultId, object: carriesObject ? await describe(await o.getObject(loaders), loaders) : o.objectId });
    if (o instanceof vocab.QuoteRequest) d.instrument = await describe(await o.getInstrument(loaders), loaders);
  }
  return d;
}

const commands = {
  received: () => received,
  refusedHosts: () => refusedHosts,

  /** Fetches what is at an address or a URL. For a collection, it also fetches the items. @param {{from: Name, id: string}} input */
  async lookUp({ from, id }) {
    const { ctx, loaders } = await as(from);
    const found = await ctx.lookupObject(id, loaders);
    if (!(found instanceof vocab.Collection)) return describe(found, loaders);
    const items = await collect(ctx.traverseCollection(found, loaders));
    return { ...(await describe(found, loaders)), items: await Promise.all(items.map((item) => describe(item, loaders))) };
  },

  /** Replaces a profile, without telling anyone. @param {{from: Name} & Profile} input */
  async setProfile({ from, ...profile }) {
    Object.assign(accounts.get(from) ?? {}, { profile });
    const { ctx } = await as(from);
    objects.set(ctx.getActorUri(from).href, /** @type {vocab.Person} */ (await actor(ctx, from)));
  },

  /** Publishes a post or a new version of it, without telling anyone. @param {Post} post */
  async write(post) {
    const { ctx } = await as(post.from);
    const earlier = objects.get(post.id), now = Temporal.Now.instant();
    const options = Object.entries(post.options ?? {});
    const isEdit = earlier && earlier.content?.toString() !== post.content;
    objects.set(post.id, new vocab[post.type ?? "Note"]({
      id: url(post.id),
      attribution: ctx.getActorUri(post.from),
      published: earlier?.published ?? now,
      updated: isEdit ? now : null,
      tos: urls(post.to),
      ccs: urls(post.cc),
      name: post.name,
      summary: post.summary,
      contents: !post.content ? [] : post.language ? [post.content, new LanguageString(post.content, post.language)] : [post.content],
      replyTarget: url(post.inReplyTo),
      replies: post.replies && new vocab.Collection({ items: urls(post.replies) }),
      quote: url(post.quote),
      interactionPolicy: post.canQuote && new vocab.InteractionPolicy({ canQuote: new vocab.InteractionRule({ automaticApprovals: urls(post.canQuote) }) }),
      tags: [
        ...Object.entries(post.mentions ?? {}).map(([name, href]) => new vocab.Mention({ name, href: url(href) })),
        ...(post.hashtags ?? []).map((name) => new vocab.Hashtag({ name })),
        ...Object.entries(post.emoji ?? {}).map(([name, image]) => new vocab.Emoji({ name, icon: new vocab.Image({ url: url(image) }) })),
      ],
      attachments: Object.entries(post.images ?? {}).map(([name, image]) => new vocab.Image({ name, url: url(image), mediaType: "image/png" })),
      exclusiveOptions: options.map(([name, totalItems]) => new vocab.Note({ name, replies: new vocab.Collection({ totalItems }) })),
      endTime: options.length > 0 ? earlier?.endTime ?? now.add({ hours: 1 }) : null,
    }));
  },

  /** Publishes the authorization of a quote. @param {{from: Name, id: string, quote: string, quoted: string}} input */
  async authorizeQuote({ from, id, quote, quoted }) {
    const { ctx } = await as(from);
    objects.set(id, new vocab.QuoteAuthorization({ id: url(id), attribution: ctx.getActorUri(from), interactingObject: url(quote), interactionTarget: url(quoted) }));
  },

  /**
   * Delivers an activity to an actor's server, and returns its id.
   * @param {{from: Name, recipient: string, object: string, target?: string, instrument?: string, result?: string,
   *   type: "Accept" | "Add" | "Announce" | "Block" | "Create" | "Delete" | "Follow" | "Like" | "QuoteRequest" | "Reject" | "Remove" | "Undo" | "Update"}} input
   */
  async send({ from, recipient, type, object, target, instrument, result }) {
    const { ctx, loaders } = await as(from);
    const to = await ctx.lookupObject(recipient, loaders);
    if (!vocab.isActor(to)) throw new Error(`${recipient} is not an actor`);
    if (type === "Delete") objects.delete(object);
    const id = `${origin}/objects/${crypto.randomUUID()}`;
    const activity = new vocab[type]({
      id: url(id),
      actor: ctx.getActorUri(from),
      to: type === "Announce" ? vocab.PUBLIC_COLLECTION : null,
      object: ["Create", "Update", "Undo", "Accept", "Reject"].includes(type) ? embed(object) : url(object),
      target: url(target),
      instrument: embed(instrument),
      result: url(result),
    });
    objects.set(id, activity);
    await ctx.sendActivity({ identifier: from }, to, activity, { preferSharedInbox: from === "fay" });
    return id;
  },
};

const server = createServer(async (request, response) => {
  try {
    const { method, headers } = request;
    const body = method === "POST" ? await buffer(request) : undefined;
    const incoming = new Request(origin + request.url, { method, headers: /** @type {Record<string, string>} */ (headers), body });
    const reply = await federations.fay.fetch(incoming, { contextData: undefined });
    response.writeHead(reply.status, Object.fromEntries(reply.headers)).end(Buffer.from(await reply.arrayBuffer()));
  } catch (error) {
    console.error(error);
    response.writeHead(500).end();
  }
});
server.keepAliveTimeout = 0; // otherwise it could close a connection that the proxy is about to use
await once(server.listen(0, "127.0.0.1"), "listening");
console.log(JSON.stringify({ output: /** @type {import("node:net").AddressInfo} */ (server.address()).port }));

for await (const line of createInterface({ input: process.stdin })) {
  /** @type {{command: keyof typeof commands, input: any}} */
  const { command, input } = JSON.parse(line);
  try {
    console.log(JSON.stringify({ output: await commands[command](input) }));
  } catch (error) {
    console.log(JSON.stringify({ error: error instanceof Error ? error.stack : String(error) }));
  }
}
process.exit(0);
