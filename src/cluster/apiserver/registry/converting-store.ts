// A view of the store that converts objects between the stored group and version and the requested
// one. Handlers see only the requested version.
import { parseExact } from '../../../core/api/meta/exact-json.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { StoredVersionConversion } from '../../../core/api/stored-version-conversion.ts';
import type { ValueEncoder, Store, StoredEntry, StoreEvent } from '../../storage/store.ts';
import { collectionPrefix } from './object-keys.ts';
import { encodeObject, storedObjectOf } from './stored-view.ts';

/**
 * Translates keys, entries and events between their stored form and the form that a request sees.
 */
interface Translation {
  /** The key in the store; undefined for keys of other resources. */
  readonly inward: (key: string) => string | undefined;
  readonly outward: (entry: StoredEntry) => StoredEntry;
  readonly event: (event: StoreEvent) => StoreEvent;
  readonly encode: (encode: ValueEncoder) => ValueEncoder;
}

function translation(
  resource: ResourceDefinition,
  conversion: StoredVersionConversion,
): Translation {
  const shown = collectionPrefix(resource, '');
  const kept = collectionPrefix(conversion.stored, '');
  // Converted entries are cached, because callers compare them by identity.
  const entries = new WeakMap<StoredEntry, StoredEntry>();
  const outward = (entry: StoredEntry): StoredEntry => {
    const known = entries.get(entry);
    if (known) return known;
    const value = encodeObject(conversion.fromStored(storedObjectOf(entry).object), entry.revision);
    const converted = { ...entry, key: shown + entry.key.slice(kept.length), value };
    entries.set(entry, converted);
    return converted;
  };
  return {
    inward: (key) => (key.startsWith(shown) ? kept + key.slice(shown.length) : undefined),
    outward,
    event: ({ type, entry, previous }) => ({
      type,
      entry: outward(entry),
      previous: previous && outward(previous),
    }),
    encode: (encode) => (revision) => {
      const object = parseExact(encode(revision).toString()) as KubernetesObject;
      return encodeObject(conversion.toStored(object), revision);
    },
  };
}

/**
 * Creates a view of the store that converts the objects of `resource`. Other resources pass through
 * unchanged.
 */
export function createConvertingStore(
  store: Store,
  resource: ResourceDefinition,
  conversion: StoredVersionConversion,
): Store {
  const { inward, outward, event, encode: encodeInward } = translation(resource, conversion);
  const read = (key: string, get: (key: string) => StoredEntry | undefined) => {
    const own = inward(key);
    const entry = get(own ?? key);
    return own === undefined || entry === undefined ? entry : outward(entry);
  };
  return {
    start: () => store.start(),
    stop: () => store.stop(),
    get revision() {
      return store.revision;
    },
    get compactedRevision() {
      return store.compactedRevision;
    },
    get: (key) => read(key, (own) => store.get(own)),
    settled: (key) => store.settled(inward(key) ?? key),
    getLatest: (key) => read(key, (own) => store.getLatest(own)),
    list(prefix, options) {
      const own = inward(prefix);
      if (own === undefined) return store.list(prefix, options);
      const after = options?.after === undefined ? undefined : inward(options.after);
      const result = store.list(own, after === undefined ? options : { ...options, after });
      return { ...result, entries: result.entries.map(outward) };
    },
    count: (prefix) => store.count(inward(prefix) ?? prefix),
    async put(key, encode, condition) {
      const own = inward(key);
      if (own === undefined) return store.put(key, encode, condition);
      return outward(await store.put(own, encodeInward(encode), condition));
    },
    async delete(key, encode, condition) {
      const own = inward(key);
      if (own === undefined) return store.delete(key, encode, condition);
      return outward(await store.delete(own, encodeInward(encode), condition));
    },
    watch(prefix, afterRevision, sink) {
      const own = inward(prefix);
      if (own === undefined) return store.watch(prefix, afterRevision, sink);
      return store.watch(own, afterRevision, {
        events: (events) => sink.events(events.map(event)),
        end: (error) => sink.end(error),
      });
    },
    compact: (revision) => store.compact(revision),
    check: () => store.check(),
  };
}
