// Continue tokens, which record where the next page of a list starts. They are opaque to clients
// (API-515).
import { posix } from 'node:path';
import { isJsonObject, type Json, type JsonObject } from '../../../core/api/meta/object.ts';
import { JsonSyntaxError, parseJson } from '../../../core/api/meta/parse-json.ts';
import { jsonKind } from '../../../core/api/meta/patch/patch-error.ts';
import { badRequest, statusError, StatusError } from '../../../core/api/meta/status-error.ts';

export interface ContinuePosition {
  /** The revision of the first page. If undefined, the list continues at the latest revision. */
  readonly revision: number | undefined;
  /** The last key of the previous page, without the list's key prefix. */
  readonly after: string;
}

const VERSION = 'meta.k8s.io/v1';
const INCONSISTENT = -1;

export function encodeContinue({ revision, after }: ContinuePosition): string {
  const token = { v: VERSION, rv: revision ?? INCONSISTENT, start: after };
  return Buffer.from(JSON.stringify(token)).toString('base64url');
}

/** Throws 400. */
export function decodeContinue(text: string): ContinuePosition {
  const token = parseToken(decodeBase64(text));
  const v = tokenField(token, 'v');
  const rv = integerOf(token, 'rv');
  const start = tokenField(token, 'start');
  if (v !== VERSION) throw invalidToken(`server does not recognize this encoded version ${v}`);
  if (rv === 0) throw invalidToken(`incorrect encoded start resourceVersion (version ${VERSION})`);
  if (start === '') throw invalidToken(`encoded start key empty (version ${VERSION})`);
  const path = start.startsWith('/') ? start : `/${start}`;
  if (posix.resolve(path) !== path) throw invalidToken(start);
  return { revision: rv < 0 ? undefined : rv, after: path.slice(1) };
}

/** Decodes unpadded base64url. Throws 400 for invalid data. */
function decodeBase64(text: string): Buffer {
  const good = /^[A-Za-z0-9_-]*/.exec(text)?.[0].length ?? 0;
  if (good < text.length) throw invalidToken(`illegal base64 data at input byte ${good}`);
  if (good % 4 === 1) throw invalidToken(`illegal base64 data at input byte ${good - 1}`);
  return Buffer.from(text, 'base64url');
}

function parseToken(bytes: Buffer): JsonObject {
  const [first = 0] = bytes;
  if (first > 0x7f) {
    const shown = String.fromCharCode(first);
    throw invalidToken(`invalid character '${shown}' looking for beginning of value`);
  }
  const value = readJson(bytes.toString());
  if (value === null) return {};
  if (isJsonObject(value)) return value;
  throw mismatch(value, 'value of type storage.continueToken');
}

function readJson(text: string): Json {
  try {
    return parseJson(text);
  } catch (error) {
    if (error instanceof JsonSyntaxError) throw invalidToken(error.message);
    throw error;
  }
}

function tokenField(token: JsonObject, name: string): string {
  const value = token[name] ?? '';
  if (typeof value === 'string') return value;
  throw mismatch(value, `struct field continueToken.${name} of type string`);
}

function integerOf(token: JsonObject, name: string): number {
  const value = token[name] ?? 0;
  if (typeof value === 'number' && Number.isSafeInteger(value)) return value;
  throw mismatch(value, `struct field continueToken.${name} of type int64`);
}

function mismatch(value: Json, what: string): StatusError {
  return invalidToken(`json: cannot unmarshal ${jsonKind(value)} into Go ${what}`);
}

function invalidToken(why: string): StatusError {
  return badRequest(`invalid continue token: continue key is not valid: ${why}`);
}

/**
 * API-315: the error for a list whose revision has expired since its first page. It includes a
 * token with which the client can continue at a newer revision.
 */
export function expiredContinueTokenError(after: string): StatusError {
  const { status } = statusError(
    'Expired',
    'The provided continue parameter is too old to display a consistent list result. You can ' +
      'start a new list without the continue parameter, or use the continue token in this ' +
      'response to retrieve the remainder of the results. Continuing with the provided token ' +
      'results in an inconsistent list - objects that were created, modified, or deleted between ' +
      'the time the first chunk was returned and now may show up in the list.',
  );
  const metadata = { continue: encodeContinue({ revision: undefined, after }) };
  return new StatusError({ ...status, metadata });
}
