// Reads the entries of `http` in the options file. Each is a workload for one store.
import { isJsonObject, type Json, type JsonObject } from '../../../../core/api/meta/object.ts';
import type { HttpStep, HttpWorkload } from '../../../catalog/plan/http-workload.ts';
import type { GivenCredentials } from './settings.ts';

export interface HttpEntry {
  /** `KIND/NAME`. Absent: the first store that has no other workload. */
  readonly store?: string | undefined;
  /** The port of the container. Absent: the one that it declares. */
  readonly port?: number | undefined;
  readonly credentials: GivenCredentials;
  readonly requests: HttpWorkload;
}

const ENTRY_KEYS = [
  'store',
  'port',
  'user',
  'password',
  'password-secret',
  'headers',
  'prepare',
  'write',
  'read',
  'ids',
];
const STEP_KEYS = ['request', 'body', 'headers', 'status'];
const PORT_MAX = 65_535;

/** Throws Error with a clause that begins with the key that is wrong. */
export function httpEntriesOf(value: Json): HttpEntry[] {
  const entries = [value ?? []].flat().map(entryOf);
  const stores = entries.map(({ store }) => store);
  if (entries.length > 1 && (stores.includes(undefined) || new Set(stores).size < stores.length))
    throw new Error('http has several entries, so each needs a store of its own');
  return entries;
}

function entryOf(value: Json): HttpEntry {
  const entry = mappingOf(value, 'http', ENTRY_KEYS);
  const text = (key: string) => optionalScalar(entry[key], `http.${key}`);
  const pair = (key: string, form: string) => {
    if (/^[^/\s]+\/[^/\s]+$/.test(text(key) ?? 'a/b')) return text(key);
    throw new Error(`http.${key} must have the form ${form}`);
  };
  const port = text('port');
  if (port !== undefined && !(/^[1-9]\d*$/.test(port) && Number(port) <= PORT_MAX))
    throw new Error(`http.port must be a number from 1 to ${PORT_MAX}`);
  const write = stepOf(entry['write'], 'http.write');
  if (!/\$(ID\b|\{ID\})/.test(JSON.stringify(write)))
    throw new Error('http.write must contain $ID');
  const ids = patternOf(text('ids'));
  return {
    store: pair('store', 'KIND/NAME')?.toLowerCase(),
    port: port === undefined ? undefined : Number(port),
    credentials: {
      user: text('user'),
      password: text('password'),
      passwordSecret: pair('password-secret', 'NAME/KEY'),
    },
    requests: {
      prepare: [entry['prepare'] ?? []].flat().map((step) => stepOf(step, 'http.prepare')),
      write,
      read: stepOf(entry['read'], 'http.read'),
      headers: headersOf(entry['headers'], 'http.headers'),
      ...(ids !== undefined && { ids }),
    },
  };
}

function stepOf(value: Json | undefined, key: string): HttpStep {
  if (value === undefined || value === null) throw new Error(`${key} is missing`);
  const step = typeof value === 'string' ? { request: value } : mappingOf(value, key, STEP_KEYS);
  const request = optionalScalar(step['request'], `${key}.request`)?.trim() ?? '';
  // A second slash or a backslash would name another host.
  const [, method, path] = /^([a-z]+) +(\/(?![/\\])[^\r\n\t]*)$/i.exec(request) ?? [];
  if (method === undefined)
    throw new Error(`${key} must be a method and a path without a host, such as "PUT /items/$ID"`);
  const { body = null, headers, status = null } = step;
  const codes = [status ?? []].flat().map(Number);
  if (!codes.every((code) => Number.isInteger(code) && code >= 100 && code < 600))
    throw new Error(`${key}.status must be HTTP status codes`);
  return {
    request: `${method.toUpperCase()} ${path}`,
    ...(body !== null && { body: typeof body === 'string' ? body : JSON.stringify(body) }),
    headers: headersOf(headers, `${key}.headers`),
    ...(codes.length > 0 && { status: codes }),
  };
}

function headersOf(value: Json | undefined, key: string): Record<string, string> {
  const headers = Object.entries(mappingOf(value ?? {}, key)).map(([name, one]) => {
    const text = optionalScalar(one, `${key}.${name}`) ?? '';
    if (!/^[\w-]+$/.test(name) || /[^ -~]/.test(text))
      throw new Error(`${key} has the invalid header "${name}"`);
    return [name, text] as const;
  });
  return Object.fromEntries(headers);
}

function patternOf(text: string | undefined): string | undefined {
  try {
    return text === undefined ? undefined : new RegExp(text).source;
  } catch {
    throw new Error('http.ids must be a regular expression');
  }
}

function mappingOf(value: Json, key: string, known?: readonly string[]): JsonObject {
  if (!isJsonObject(value)) throw new Error(`${key} must be a mapping`);
  const unknown = known && Object.keys(value).find((name) => !known.includes(name));
  if (unknown === undefined) return value;
  throw new Error(`${key} has the unknown key "${unknown}"; its keys are ${known?.join(', ')}`);
}

function optionalScalar(value: Json | undefined, key: string): string | undefined {
  if (value === undefined || value === null) return undefined;
  if (typeof value === 'object') throw new Error(`${key} must be text; put it in quotes`);
  return String(value);
}
