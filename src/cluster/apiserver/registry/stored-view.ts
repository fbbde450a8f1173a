// Stored objects are encoded once, decoded once and shared by all readers.
import { jsonText, parseFrozen } from '../../../core/api/meta/exact-json.ts';
import { deepFreeze, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { statusError } from '../../../core/api/meta/status-error.ts';
import type { StoredEntry } from '../../storage/store.ts';
import type { StoredObject } from '../api-request.ts';

/**
 * Caches decoded views by their buffer, which is the same in every index and before and after a
 * commit. Sharing is safe: stored bytes never change, objects are deeply frozen before they leave a
 * view, and separate views of the same bytes have equal objects.
 */
const views = new WeakMap<Buffer, View>();

/**
 * Returns the view of an entry's object. The object is decoded on first use, and cached for as long
 * as the entry's bytes exist.
 */
export function storedObjectOf<T extends KubernetesObject>({
  value,
}: StoredEntry): StoredObject<T> {
  return (views.get(value) ?? new View(value)) as StoredObject as StoredObject<T>;
}

/**
 * The view of a newly written entry, for the reply. The decoded object stays cached only if a watch
 * has already used it, because most objects are never read again and take less memory as bytes.
 */
export function writtenObjectOf(entry: StoredEntry): StoredObject {
  return (views.get(entry.value) ?? new View(entry.value)).release();
}

/**
 * Drops the decoded object of a superseded entry, because it takes ten times as much memory as the
 * entry's bytes.
 */
export function dropDecodedObject({ value }: StoredEntry): void {
  views.delete(value);
}

/** Decodes or freezes its object lazily, because most writes are never read. */
class View implements StoredObject {
  readonly encoded: Buffer;
  #object: KubernetesObject | undefined;
  #isFrozen = false;

  constructor(encoded: Buffer, object?: KubernetesObject) {
    this.encoded = encoded;
    this.#object = object;
  }

  get object(): KubernetesObject {
    if (this.#isFrozen && this.#object) return this.#object;
    this.#isFrozen = true;
    return (this.#object = this.#object ? deepFreeze(this.#object) : this.#decode());
  }

  /** Reuses the object of a cached view, or else decodes it and caches this view. */
  #decode(): KubernetesObject {
    const known = views.get(this.encoded);
    if (known && known !== this) return known.object;
    views.set(this.encoded, this);
    return parseFrozen(this.encoded.toString()) as KubernetesObject;
  }

  /** Moves the object to an uncached view, unless a reader already uses it. */
  release(): View {
    if (this.#isFrozen || !this.#object) return this;
    const own = new View(this.encoded, this.#object);
    this.#object = undefined;
    return own;
  }
}

/**
 * The size limit of an object, which patches could otherwise grow without bound. It exceeds the
 * JSON size of anything within etcd's limit of 1.5 MiB of protobuf.
 */
const OBJECT_BYTES_MAX = 8 * 1024 * 1024;

/** Throws 500 with upstream's etcd error message if the size exceeds the limit (API-111). */
function refuseSize(bytes: number): void {
  if (bytes > OBJECT_BYTES_MAX) throw statusError('', 'etcdserver: request is too large');
}

/**
 * The smallest request body that `assertStorableSize` checks. A shorter body cannot make an object
 * too large by itself.
 */
const BODY_BYTES_MIN = 512 * 1024;

/** Throws 500 early if a large request body has decoded to an object that is too large to store. */
export function assertStorableSize(object: KubernetesObject, body: unknown): void {
  if (!Buffer.isBuffer(body) || body.length < BODY_BYTES_MIN) return;
  refuseSize(leastBytes(object));
}

/** A lower bound for the JSON size of a value: its strings and keys, without serializing them. */
function leastBytes(value: unknown): number {
  if (typeof value === 'string') return value.length + 2;
  if (typeof value !== 'object' || value === null) return 1;
  if (Array.isArray(value))
    return value.reduce<number>((sum, item) => sum + leastBytes(item) + 1, 2);
  let bytes = 2;
  for (const [name, member] of Object.entries(value)) bytes += name.length + leastBytes(member) + 4;
  return bytes;
}

/**
 * Like encodeObject, for an object that is about to be stored. Throws 500 if the object is too
 * large.
 */
export function encodeStorable(object: KubernetesObject, revision: number): Buffer {
  const encoded = encodeObject(object, revision);
  refuseSize(encoded.length);
  return encoded;
}

/**
 * The bytes of an object at a revision. They always start with apiVersion and kind, so that a list
 * can leave these out of its items without decoding them.
 */
export function encodeObject(object: KubernetesObject, revision: number): Buffer {
  const view = viewAt(object, revision);
  views.set(view.encoded, view);
  return view.encoded;
}

/** Avoids Buffer's pool, because a slice would keep the whole pool chunk alive. */
function encodeJson(value: unknown): Buffer {
  const text = jsonText(value);
  const length = Buffer.byteLength(text);
  const bytes = Buffer.allocUnsafeSlow(length);
  // ASCII is the same in latin1, which is faster to write.
  bytes.write(text, length === text.length ? 'latin1' : 'utf8');
  return bytes;
}

/**
 * Returns the object with the revision as its resourceVersion, together with its bytes. The caller
 * must not modify `object` afterwards.
 */
export function withResourceVersion(object: KubernetesObject, revision: number): StoredObject {
  return viewAt(object, revision);
}

function viewAt(object: KubernetesObject, revision: number): View {
  const { apiVersion, kind } = object;
  const metadata = Object.assign({}, object.metadata, { resourceVersion: String(revision) });
  const value = Object.assign({ apiVersion, kind }, object, { metadata });
  return new View(encodeJson(value), value);
}
