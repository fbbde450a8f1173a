// Makes the bytes of a list out of the stored bytes of its items, without encoding any again.
import { jsonText } from '../../../core/api/meta/exact-json.ts';
import { groupVersion, type ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { ListResponse, StoredObject } from '../api-request.ts';

const OPEN = Buffer.from('{');
const COMMA = Buffer.from(',');
const END = Buffer.from(']}\n');

/**
 * The `apiVersion` and `kind` prefix with which an object's stored bytes start. Lists omit it from
 * their items.
 */
function typeMetaPrefix(resource: ResourceDefinition): Buffer {
  const apiVersion = JSON.stringify(groupVersion(resource));
  return Buffer.from(`{"apiVersion":${apiVersion},"kind":${JSON.stringify(resource.kind)},`);
}

function withoutTypeMeta({ object }: StoredObject): Buffer {
  const { apiVersion: _apiVersion, kind: _kind, ...rest } = object;
  return Buffer.from(jsonText(rest));
}

function listKind({ custom, kind }: ResourceDefinition): string {
  return custom?.listKind ?? `${kind}List`;
}

/** Lists of custom resources always have a continue token, if only an empty one. */
function listMetadata({ resource, metadata }: ListResponse): object {
  return resource.custom ? { continue: '', ...metadata } : metadata;
}

/**
 * The list as a value. As upstream, only the items of custom resources keep apiVersion and kind.
 */
export function listValue(list: ListResponse): object {
  const { resource, items } = list;
  return {
    kind: listKind(resource),
    apiVersion: groupVersion(resource),
    metadata: listMetadata(list),
    items: items.map(({ object }) => {
      if (resource.custom) return object;
      const { apiVersion: _apiVersion, kind: _kind, ...rest } = object;
      return rest;
    }),
  };
}

/** Bytes that are sent piece by piece; `length` is that of all pieces together. */
export interface ChunkedBody {
  readonly length: number;
  readonly pieces: Iterable<Buffer>;
}

/** A chunk size that is cheap to allocate, and still needs few writes. */
const PIECE_BYTES = 64 * 1024;

/**
 * One list item: its stored bytes from the offset `start`. If that offset skips the opening brace,
 * a brace is added when the item is written.
 */
interface Part {
  readonly bytes: Buffer;
  readonly start: number;
}

function startsWith(bytes: Buffer, prefix: Buffer): boolean {
  // A loop is faster than Buffer.compare for such short prefixes.
  for (let index = prefix.length - 1; index >= 0; index--) {
    if (bytes[index] !== prefix[index]) return false;
  }
  return true;
}

const lengthOf = ({ bytes, start }: Part) => bytes.length - start + (start > 0 ? OPEN.length : 0);

/** Joins the items with commas into chunks. An oversized item gets its own chunk. */
function* inPieces(head: Buffer, parts: Iterable<Part>): Generator<Buffer> {
  let piece = Buffer.allocUnsafe(PIECE_BYTES);
  let used = head.copy(piece);
  let isFirst = true;
  for (const part of parts) {
    const { bytes, start } = part;
    const length = lengthOf(part) + (isFirst ? 0 : COMMA.length);
    if (used + length > piece.length) {
      yield piece.subarray(0, used);
      piece = Buffer.allocUnsafe(Math.max(PIECE_BYTES, length));
      used = 0;
    }
    if (!isFirst) used += COMMA.copy(piece, used);
    if (start > 0) used += OPEN.copy(piece, used);
    used += bytes.copy(piece, used, start);
    isFirst = false;
  }
  yield Buffer.concat([piece.subarray(0, used), END]);
}

/**
 * The JSON of a list, whose `items` is never null (API-301). It is generated while it is sent,
 * because it can be huge. That is safe, because stored bytes never change.
 */
export function encodeList(list: ListResponse): ChunkedBody {
  const { resource, items } = list;
  const prefix = typeMetaPrefix(resource);
  const apiVersion = groupVersion(resource);
  const metadata = listMetadata(list);
  const text = jsonText({ kind: listKind(resource), apiVersion, metadata });
  const head = Buffer.from(`${text.slice(0, -1)},"items":[`);
  const partOf = (item: StoredObject): Part => {
    const { encoded } = item;
    if (resource.custom) return { bytes: encoded, start: 0 };
    if (startsWith(encoded, prefix)) return { bytes: encoded, start: prefix.length };
    return { bytes: withoutTypeMeta(item), start: 0 };
  };
  let length = head.length + END.length + Math.max(items.length - 1, 0) * COMMA.length;
  for (const item of items) length += lengthOf(partOf(item));
  function* parts(): Generator<Part> {
    for (const item of items) yield partOf(item);
  }
  return { length, pieces: inPieces(head, parts()) };
}
