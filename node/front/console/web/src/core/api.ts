// The API, typed by its OpenAPI document: api.patch('/v1/posts/{id}', { id, body: { text } }).

import { call, newKey, type Options } from './http';
import type { paths } from './openapi';
import { notePartial } from './partial';

type Method = 'get' | 'put' | 'post' | 'patch' | 'delete';
type PathOf<M extends Method> = { [P in keyof paths]: paths[P][M] extends object ? P : never }[keyof paths];
type Present<T> = [NonNullable<T>] extends [never] ? unknown : NonNullable<T>;
type JSONOf<T> = T extends { content: { 'application/json': infer C } } ? C : undefined;

/** The path parameters, query parameters and body of an operation, in one object. */
type Input<O> = O extends { parameters: { path?: infer P; query?: infer Q }; requestBody?: infer B }
  ? Present<P> & Present<Q> & (O extends { requestBody: unknown } ? { body: JSONOf<B> } : { body?: JSONOf<B> })
  : never;

type Output<O> = O extends { responses: infer R } ? JSONOf<R[Extract<keyof R, 200 | 201 | 202 | 204>]> : never;

type Arguments<I> = Record<never, never> extends I ? [input?: I, options?: Options] : [input: I, options?: Options];

/** Fills a path's parameters from an object, and makes a query of its other members. */
export function urlOf(path: keyof paths, parameters: object = {}) {
  const rest = new Map(Object.entries(parameters).filter(([, value]) => value !== undefined && String(value) !== ''));
  const filled = path.replace(/\{(\w+)\}/g, (_, name: string) => {
    const value = encodeURIComponent(rest.get(name));
    rest.delete(name);
    return value;
  });
  return rest.size > 0 ? `${filled}?${new URLSearchParams([...rest])}` : filled;
}

const operation =
  <M extends Method>(method: M) =>
  <P extends PathOf<M>>(path: P, ...[input, options]: Arguments<Input<paths[P][M]>>) => {
    const { body, ...parameters } = (input ?? {}) as { body?: unknown };
    const key = method === 'post' && options?.token === undefined ? newKey() : undefined;
    return call(method.toUpperCase(), urlOf(path, parameters), body, { key, ...options }).then(notePartial) as Promise<Output<paths[P][M]>>;
  };

export const api = {
  get: operation('get'),
  put: operation('put'),
  post: operation('post'),
  patch: operation('patch'),
  delete: operation('delete'),
  /** Puts a resource that has no content, such as a like, or else deletes it. */
  set: <P extends PathOf<'put'> & PathOf<'delete'>>(path: P, parameters: Input<paths[P]['put']> & object, isOn: boolean) =>
    call(isOn ? 'PUT' : 'DELETE', urlOf(path, parameters)),
};
