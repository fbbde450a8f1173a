// Objects as the store holds them: bytes made once, decoded once, shared by everybody who reads.
import { jsonText, parseFrozen } from '../../../core/api/meta/exact-json.ts';
import { deepFreeze } from '../../../core/api/meta/object.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { statusError } from '../../../core/api/meta/status-error.ts';
import type { StoredEntry } from '../../storage/store.ts';
import type { StoredObject } from '../api-request.ts';

/**
 * Views that have an object, by the bytes: they are the same before and after an entry is durable,
 * in every index. That readers who know nothing of each other get one object is safe, because
 * - nobody writes into bytes of the store, so what was decoded of them stays true;
 * - an object is frozen to its depth before it leaves a view, so that nobody can change it either;
 * - views that do not know of each other have equal objects, so it never matters who has which.
 */
const views = new WeakMap<Buffer, View>();

/** The object of an entry; decoded at first use, then kept as long as its bytes. */
export function viewOf<T extends KubernetesObject>({ value }: StoredEntry): StoredObject<T> {
  return (views.get(value) ?? new View(value)) as StoredObject as StoredObject<T>;
}

/**
 * What was just written, for the reply. The object is kept beyond that only if a watch has looked
 * at it by now: most are never looked at again, and their bytes say the same in less memory.
 */
export function writtenView(entry: StoredEntry): StoredObject {
  return (views.get(entry.value) ?? new View(entry.value)).release();
}

/**
 * Lets go of the decoded object of a state that is history: the bytes say the same in a tenth of
 * the memory, and hardly anybody asks again.
 */
export function forgetView({ value }: StoredEntry): void {
  views.delete(value);
}

/** Decodes, or freezes, when somebody looks: for most writes nobody does. */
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

  /** The object of the view that others use by now; else this one is for all. */
  #decode(): KubernetesObject {
    const known = views.get(this.encoded);
    if (known && known !== this) return known.object;
    views.set(this.encoded, this);
    return parseFrozen(this.encoded.toString()) as KubernetesObject;
  }

  /** Gives the object away unless it is in use. */
  release(): View {
    if (this.#isFrozen || !this.#object) return this;
    const own = new View(this.encoded, this.#object);
    this.#object = undefined;
    return own;
  }
}

/**
 * Larger objects are refused. The reference's storage takes 1.5 MiB of protobuf, which is less than
 * this in JSON, whatever the object; without a bound each patch could add a body's worth.
 */
const OBJECT_BYTES_MAX = 8 * 1024 * 1024;

/** 500 in the words of the reference's storage (API-111). */
function refuseSize(bytes: number): void {
  if (bytes > OBJECT_BYTES_MAX) throw statusError('', 'etcdserver: request is too large');
}

/** A body that is shorter does not make an object too large by itself. */
const BODY_BYTES_MIN = 512 * 1024;

/** Throws 500 for an object of a large body that could not be stored, before more is done. */
export function refuseLarge(object: KubernetesObject, body: unknown): void {
  if (!Buffer.isBuffer(body) || body.length < BODY_BYTES_MIN) return;
  refuseSize(leastBytes(object));
}

/** A lower bound for the JSON size of a value: its strings and keys, without serializing them. */
function leastBytes(value: unknown): number {
  if (typeof value === 'string') return value.length + 2;
  if (typeof value !== 'object' || value === null) return 1;
  if (Array.isArray(value)) return value.reduce<number>((sum, one) => sum + leastBytes(one) + 1, 2);
  let bytes = 2;
  for (const [name, member] of Object.entries(value)) bytes += name.length + leastBytes(member) + 4;
  return bytes;
}

/** As encodeObject, for objects that are about to be stored. Throws 500 for one too large. */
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

/** Memory of its own: a piece of a shared buffer would keep all of that as long as the object. */
function encodeJson(value: unknown): Buffer {
  const text = jsonText(value);
  const length = Buffer.byteLength(text);
  const bytes = Buffer.allocUnsafeSlow(length);
  // Plain ASCII is the same in both, and written faster.
  bytes.write(text, length === text.length ? 'latin1' : 'utf8');
  return bytes;
}

/** An object that carries the revision, with its bytes. The one given must not change any more. */
export function storedAt(object: KubernetesObject, revision: number): StoredObject {
  return viewAt(object, revision);
}

function viewAt(object: KubernetesObject, revision: number): View {
  const { apiVersion, kind } = object;
  const metadata = Object.assign({}, object.metadata, { resourceVersion: String(revision) });
  const value = Object.assign({ apiVersion, kind }, object, { metadata });
  return new View(encodeJson(value), value);
}
