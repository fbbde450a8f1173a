// Decodes protobuf bodies of built-in types to JSON (API-1205). Loaded on first use.
import type { JsonObject } from '../../../core/api/meta/object.ts';
import { openEnvelope } from '../../../core/api/meta/protobuf/envelope.ts';
import { readMessage } from '../../../core/api/meta/protobuf/read-message.ts';
import { ProtobufError } from '../../../core/api/meta/protobuf/wire-reader.ts';
import { builtinTypes } from '../../../core/api/meta/type-model.ts';
import { builtinTable } from '../registry/resource-table.ts';
import { BodyContentError, BodySyntaxError, type KindName } from './body-error.ts';

/**
 * Decodes a body, whose kind defaults to `expected`. For an unknown kind, only the header is read.
 * Throws BodySyntaxError and BodyContentError.
 */
export function parseProtobuf(body: Buffer, expected: KindName): JsonObject {
  const envelope = asSyntaxError(() => openEnvelope(body));
  const apiVersion = envelope.apiVersion === '' ? expected.apiVersion : envelope.apiVersion;
  const kind = envelope.kind === '' ? expected.kind : envelope.kind;
  const type = typeOf({ apiVersion, kind });
  if (type === undefined) return { apiVersion, kind };
  try {
    return { ...readMessage(type, envelope.raw), apiVersion, kind };
  } catch (error) {
    if (!(error instanceof ProtobufError)) throw error;
    throw new BodyContentError(error.message, { apiVersion, kind });
  }
}

function asSyntaxError<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof ProtobufError) throw new BodySyntaxError(error.message, '');
    throw error;
  }
}

/**
 * The name of a kind's type in the type model. Kinds that are not stored (options, reviews, Scale)
 * are looked up by their name.
 */
function typeOf({ apiVersion, kind }: KindName): string | undefined {
  const slash = apiVersion.indexOf('/');
  const group = slash < 0 ? '' : apiVersion.slice(0, slash);
  const resource = builtinTable.findKind({ group, version: apiVersion.slice(slash + 1), kind });
  return resource?.model ?? builtinTypes.type(kind)?.name;
}
