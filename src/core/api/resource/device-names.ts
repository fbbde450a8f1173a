// Validates DRA pool names, attribute names, share IDs and driver data.
import { dnsLabel, dnsSubdomain, type Causes } from '../core/field-rules.ts';
import { validateDriverName } from '../core/volume/volume-validation.ts';
import type { StatusCause } from '../generated/types.ts';
import { addAll } from '../meta/add-all.ts';
import { jsonText } from '../meta/exact-json.ts';
import {
  invalidForEach,
  invalidValue,
  required,
  tooLong,
  type FieldPath,
} from '../meta/field-errors.ts';
import { validateCIdentifier } from '../meta/names.ts';
import { isJsonObject, type Json } from '../meta/object.ts';

const POOL_MAX = 253;
const ID_MAX = 32;
/** The maximum length of a qualified name: a domain, a slash and an identifier. */
export const QUALIFIED_NAME_LENGTH_MAX = 63 + 1 + ID_MAX;
/** The size limit of the opaque data that is passed to a driver or reported by it. */
const DATA_MAX = 10 * 1024;

/** Subdomains with slashes between them. */
export function validatePoolName(name: string, path: FieldPath): Causes {
  if (name === '') return [required(path)];
  const causes: StatusCause[] = [];
  if (name.length > POOL_MAX) causes.push(tooLong(path, POOL_MAX));
  for (const part of name.split('/')) addAll(causes, dnsSubdomain(part, path));
  return causes;
}

/** An identifier with an optional domain prefix. */
export function validateAttributeName(name: string, path: FieldPath): Causes {
  const parts = name.split('/');
  const causes: StatusCause[] = [];
  if (parts.length === 1) addAll(causes, identifier(name, path));
  if (parts.length !== 2) return causes; // More slashes pass upstream, too.
  const [domain = '', id = ''] = parts;
  if (domain === '') causes.push(invalidValue(path, '', 'the domain must not be empty'));
  else addAll(causes, validateDriverName(domain, path));
  if (id === '') causes.push(invalidValue(path, '', 'the name must not be empty'));
  else addAll(causes, identifier(id, path));
  return causes;
}

/** Like validateAttributeName, but the domain is required. */
export function validateFullAttributeName(name: string, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  addAll(causes, validateAttributeName(name, path));
  if (name.includes('/')) return causes;
  const message = 'a fully qualified name must be a domain and a name separated by a slash';
  causes.push(invalidValue(path, name, message));
  return causes;
}

function identifier(id: string, path: FieldPath): Causes {
  const causes: StatusCause[] = [];
  if (id.length > ID_MAX) causes.push(tooLong(path, ID_MAX));
  addAll(causes, invalidForEach(path, id, validateCIdentifier(id)));
  return causes;
}

const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
/** Lengths of all forms: bare, with dashes, in braces, as a URN. */
const UUID_LENGTHS = [32, 36, 38, 45];
const UUID_FORMS = /^([0-9a-f]{32}|(urn:uuid:)?[-0-9a-f]{36}|\{[-0-9a-f]{36}\})$/i;

/** The id of a share: a UUID in its usual form. */
export function validateShareId(uid: string | undefined, path: FieldPath): Causes {
  if (uid === undefined || UUID.test(uid)) return [];
  const wrong = 'error validating uid: invalid UUID';
  if (!UUID_LENGTHS.includes(uid.length)) {
    return [invalidValue(path, uid, `${wrong} length: ${uid.length}`)];
  }
  const bare = uid.replace(/^urn:uuid:|[{}]/gi, '').toLowerCase();
  if (!UUID_FORMS.test(uid) || (bare.length === 36 && !UUID.test(bare))) {
    return [invalidValue(path, uid, `${wrong} format`)];
  }
  const form = '`xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx` with lowercase hexadecimal characters';
  return [invalidValue(path, uid, `uid must be in RFC 4122 normalized form, ${form}`)];
}

/** Validates opaque driver data, which must be a JSON object. */
export function validateDriverData(value: unknown, path: FieldPath): Causes {
  if (value === undefined || value === null) return [required(path)];
  if (Buffer.byteLength(jsonText(value)) > DATA_MAX) return [tooLong(path, DATA_MAX)];
  if (isJsonObject(value as Json)) return [];
  return [invalidValue(path, '<value omitted>', 'must be a valid JSON object')];
}

/** The name of a request or a request and one of its alternatives: `gpu`, `gpu/large`. */
export type RequestNames = ReadonlySet<string>;

/** A reference to a request of the same claim. */
export function validateRequestReference(
  name: string,
  path: FieldPath,
  names: RequestNames,
): Causes {
  const parts = name.split('/');
  const message =
    'must be the name of a request in the claim or the name of a request and a subrequest ' +
    "separated by '/'";
  const causes: StatusCause[] = [];
  if (parts.length <= 2) for (const part of parts) addAll(causes, dnsLabel(part, path));
  if (!names.has(name)) causes.push(invalidValue(path, name, message));
  return causes;
}
