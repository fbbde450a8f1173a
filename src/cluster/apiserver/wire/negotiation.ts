// Content negotiation: which form of a reply the caller accepts (API-105) and which request bodies
// the server reads (API-103).
import { statusError, type StatusError } from '../../../core/api/meta/status-error.ts';

export type TransformKind = 'Table' | 'PartialObjectMetadata' | 'PartialObjectMetadataList';

export interface Representation {
  readonly format: 'json' | 'yaml';
  /** Set if the client asks for another representation of the objects, such as a Table. */
  readonly transform: { readonly kind: TransformKind; readonly version: string } | undefined;
}

export interface AcceptClause {
  /** The media type, such as `application/json`. */
  readonly type: string;
  readonly parameters: ReadonlyMap<string, string>;
}

const PROTOBUF = 'application/vnd.kubernetes.protobuf';

const FORMATS: ReadonlyMap<string, Representation['format']> = new Map([
  ['application/json', 'json'],
  ['*/*', 'json'],
  ['application/*', 'json'],
  ['application/yaml', 'yaml'],
  // Clients that ask for protobuf get JSON, because they decode by the response's content type
  // (API-104).
  [PROTOBUF, 'json'],
]);

/** The supported response media types. */
const MEDIA_TYPES = ['application/json', 'application/yaml', PROTOBUF];
const TRANSFORMS = ['Table', 'PartialObjectMetadata', 'PartialObjectMetadataList'];
const PLAIN: Representation = { format: 'json', transform: undefined };

function parseClause(text: string): (AcceptClause & { quality: number }) | undefined {
  const [name = '', ...rest] = text.split(';').map(trimSpaces);
  const type = name === '*' ? '*/*' : name;
  if (type.split('/').length !== 2) return undefined;
  const parameters = new Map<string, string>();
  for (const parameter of rest) {
    const [key = '', value, more] = parameter.split('=').map(trimSpaces);
    if (value !== undefined && value !== '' && more === undefined) parameters.set(key, value);
  }
  const quality = Number(parameters.get('q') ?? 1);
  parameters.delete('q');
  return { type, parameters, quality: Number.isNaN(quality) ? 0 : quality };
}

/**
 * Trims spaces with a loop, because a regular expression would take quadratic time on a long run of
 * spaces.
 */
function trimSpaces(text: string): string {
  let start = 0;
  let end = text.length;
  while (text[start] === ' ') start += 1;
  while (end > start && text[end - 1] === ' ') end -= 1;
  return text.slice(start, end);
}

/** Limits the Accept clauses, because sorting a header full of them would take minutes. */
const CLAUSES_MAX = 100;

/** The clauses of an Accept header, most wanted first; an absent header accepts everything. */
export function parseAccept(header: string | undefined): AcceptClause[] {
  const sorted: (AcceptClause & { quality: number })[] = [];
  for (const text of (header || '*/*').split(',', CLAUSES_MAX)) {
    const clause = parseClause(text);
    if (!clause) continue;
    // As upstream, a specific media type sorts before a wildcard, regardless of its quality value.
    const before = ({ type, quality }: typeof clause) =>
      clause.quality > quality || (!clause.type.endsWith('*') && type.endsWith('*'));
    let at = sorted.length;
    while (at > 0 && before(sorted[at - 1]!)) at -= 1;
    sorted.splice(at, 0, clause);
  }
  return sorted;
}

/**
 * The class of a route, which determines the representations that it offers. `answer` (the reply to
 * a POST of a review or subresource) has no Table form, `document` has no transforms at all, and
 * `groups` negotiates its own format.
 */
export type RouteClass = 'object' | 'collection' | 'custom' | 'answer' | 'document' | 'groups';

/** The media types of watch streams. YAML has none. */
const STREAMED_TYPES = ['application/json', 'application/vnd.kubernetes.protobuf'].map(
  (type) => `${type};stream=watch`,
);

/**
 * Throws 406 if the client accepts none of the offered media types (API-324), before the request is
 * processed. As upstream, a wildcard subtype does not count as a match.
 */
export function requireMediaType(accept: string, offered: readonly string[]): void {
  const types = accept.split(',').map((text) => trimSpaces(text.split(';', 1)[0]!));
  if (types.some((type) => type === '*/*' || offered.includes(type))) return;
  const message = `406: Not Acceptable\n\nAvailable representations: ${offered.join(', ')}`;
  throw statusError('NotAcceptable', message, { details: {} });
}

const FORM_PARAMETERS = ['as', 'g', 'v'];

function representation(
  { type, parameters }: AcceptClause,
  route: RouteClass,
): Representation | undefined {
  const format = FORMATS.get(type);
  if (format === undefined || !canStream(format, parameters)) return undefined;
  if (!['', 'v1'].includes(parameters.get('sv') ?? '')) return undefined;
  const isDocument = route === 'document' || route === 'groups';
  if (!FORM_PARAMETERS.some((name) => parameters.has(name))) {
    if (route === 'custom' && type === PROTOBUF) return undefined;
    return format === 'json' ? PLAIN : { format, transform: undefined };
  }
  const kind = parameters.get('as') ?? '';
  const version = parameters.get('v') ?? '';
  if (parameters.get('g') !== 'meta.k8s.io' || !['v1', 'v1beta1'].includes(version)) {
    return undefined;
  }
  if (isDocument) return undefined;
  const hasTable = type !== PROTOBUF && route !== 'answer';
  if (!TRANSFORMS.includes(kind) || (kind === 'Table' && !hasTable)) return undefined;
  return { format, transform: { kind: kind as TransformKind, version } };
}

function canStream(
  format: Representation['format'],
  parameters: AcceptClause['parameters'],
): boolean {
  const stream = parameters.get('stream') ?? '';
  return stream === '' || (stream === 'watch' && format === 'json');
}

export interface NegotiationOptions {
  /** Default: `object`. */
  readonly route?: RouteClass;
  /** The reply is a watch. */
  readonly stream?: boolean;
}

/**
 * The first representation in the Accept header that can be served (API-105). Throws 406 (API-324).
 */
export function negotiate(
  accept: string | undefined,
  { route = 'object', stream = false }: NegotiationOptions = {},
): Representation {
  if (!accept || accept === 'application/json') return PLAIN;
  if (route !== 'custom' && route !== 'groups') {
    const streamed = route === 'collection' ? STREAMED_TYPES : [];
    requireMediaType(accept, [...MEDIA_TYPES, ...streamed]);
  }
  for (const clause of parseAccept(accept)) {
    const found = representation(clause, route);
    if (found && stream && found.format === 'yaml') throw notAcceptable(STREAMED_TYPES);
    if (found) return found;
  }
  throw notAcceptable(MEDIA_TYPES);
}

/** The 406 error, which lists the supported media types (API-324). */
function notAcceptable(offered: readonly string[]): StatusError {
  const message = `only the following media types are accepted: ${offered.join(', ')}`;
  return statusError('NotAcceptable', message);
}

/** Errors are sent as YAML if the client asks for that, and otherwise as JSON. */
export function errorFormat(accept: string | undefined): Representation['format'] {
  if (!accept || accept === 'application/json') return 'json';
  const plain = ({ parameters }: AcceptClause) => !FORM_PARAMETERS.some((p) => parameters.has(p));
  const first = parseAccept(accept).find((clause) => plain(clause) && FORMATS.has(clause.type));
  return (first && FORMATS.get(first.type)) ?? 'json';
}

const MALFORMED = 'malformed';
const TOKEN = "[!#$%&'*+.^_`|~0-9A-Za-z-]+";
const TYPE = new RegExp(`^${TOKEN}(/${TOKEN})?$`);
const PARAMETER = new RegExp(`^${TOKEN}=(${TOKEN}|"[^"]*")$`);

/**
 * The media type of a Content-Type header, in lower case and without parameters. Returns '' for a
 * missing header, and `MALFORMED`, which matches no real type, for an invalid one.
 */
export function mediaType(header: string | undefined): string {
  if (!header || header === 'application/json') return header ?? '';
  const [type = '', ...parameters] = header.split(';').map((part) => part.trim());
  if (parameters.at(-1) === '') parameters.pop();
  const isGood = TYPE.test(type) && parameters.every((parameter) => PARAMETER.test(parameter));
  return isGood ? type.toLowerCase() : MALFORMED;
}
