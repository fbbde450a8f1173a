// Field paths and the errors validation reports about them, with upstream's exact texts.
import { countWithNoun } from '../../base/pure/text.ts';
import type { StatusCause } from '../generated/types.ts';
import { orderedGoJson } from './canonical-json.ts';
import { goQuote } from './go-quote.ts';

/**
 * The path of a value in an object: `spec.containers[0].ports[1].name`, `data[key]`. Validation
 * creates hundreds for a valid pod and prints none, so the text is built only on demand.
 */
export class FieldPath {
  // Only declared, because V8 would call an initializer for each instance.
  declare private readonly segment: string | number;
  declare private readonly parent: FieldPath | undefined;
  declare private readonly isMember: boolean;

  constructor(segment: string | number, parent?: FieldPath, isMember = true) {
    this.segment = segment;
    this.parent = parent;
    this.isMember = isMember;
  }

  /** The path of a member, or of a member of a member. */
  child(name: string, second?: string, third?: string): FieldPath {
    const path = new FieldPath(name, this);
    return second === undefined ? path : path.child(second, third);
  }

  index(position: number): FieldPath {
    return new FieldPath(position, this, false);
  }

  /** The path of a map's entry. */
  key(key: string): FieldPath {
    return new FieldPath(key, this, false);
  }

  toString(): string {
    const { segment, parent, isMember } = this;
    if (parent === undefined) return String(segment);
    return isMember ? `${parent.toString()}.${segment}` : `${parent.toString()}[${segment}]`;
  }
}

/** A path from the root of an object: `fieldPath('spec', 'replicas')`. */
export function fieldPath(root: string, ...names: readonly string[]): FieldPath {
  return names.reduce((path, name) => path.child(name), new FieldPath(root));
}

/** A path or its text. */
export type FieldLike = FieldPath | string;

/** A Go struct of strings, whose fields keep their order in messages. */
export class GoStruct {
  readonly members: Readonly<Record<string, unknown>>;

  constructor(members: Readonly<Record<string, unknown>>) {
    this.members = members;
  }
}

/** How a value appears in a message: strings quoted, maps of strings sorted, nothing as null. */
export function renderValue(value: unknown): string {
  if (typeof value === 'string') return goQuote(value);
  if (typeof value === 'bigint') return value.toString();
  if (value instanceof GoStruct) return orderedGoJson(value.members);
  return orderedGoJson(isStringMap(value) ? sortedMap(value) : value);
}

function isStringMap(value: unknown): value is Record<string, string> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
  return Object.values(value).every((member) => typeof member === 'string');
}

function sortedMap(map: Record<string, string>): Record<string, string> {
  return Object.fromEntries(Object.entries(map).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * The limit on the total length of the reported errors. A request body may have a hundred thousand
 * errors, and each may print a whole list, so an unbounded response might not fit in memory.
 */
const CAUSES_LENGTH_MAX = 1024 * 1024;

/**
 * Returns the causes to report, in order. It stops once their total length exceeds
 * CAUSES_LENGTH_MAX.
 */
export function firstCauses(causes: Iterable<StatusCause>): StatusCause[] {
  const first: StatusCause[] = [];
  let length = 0;
  for (const { reason = '', message = '', field = '' } of causes) {
    first.push({ reason, message, field });
    length += field.length + message.length;
    if (length > CAUSES_LENGTH_MAX) break;
  }
  return first;
}

function cause(reason: string, path: FieldLike, parts: readonly string[]): StatusCause {
  return { reason, message: messageOf(parts), field: path.toString() };
}

const messageOf = (parts: readonly string[]) => parts.filter((part) => part !== '').join(': ');

/** Messages with longer values are rendered lazily. */
const SHORT_MAX = 1000;

/**
 * A cause that prints a value. Large values are rendered lazily, because few causes are reported.
 */
function causeWith(
  reason: string,
  path: FieldLike,
  { what, value, detail = '' }: { what: string; value: unknown; detail?: string },
): StatusCause {
  const isShort = typeof value === 'string' ? value.length <= SHORT_MAX : !isContainer(value);
  if (isShort) return cause(reason, path, [what, renderValue(value), detail]);
  return {
    reason,
    get message() {
      return messageOf([what, renderValue(value), detail]);
    },
    field: path.toString(),
  };
}

const isContainer = (value: unknown) => typeof value === 'object' && value !== null;

/** A malformed value: `Invalid value: -1: must be …`. */
export function invalidValue(path: FieldLike, value: unknown, detail: string): StatusCause {
  return causeWith('FieldValueInvalid', path, { what: 'Invalid value', value, detail });
}

/** Like `invalidValue`, but omits the value because it is too large to print. */
export function invalidWithoutValue(path: FieldLike, detail: string): StatusCause {
  return cause('FieldValueInvalid', path, ['Invalid value', detail]);
}

/** A value of the wrong type. */
export function typeInvalid(path: FieldLike, value: unknown, detail: string): StatusCause {
  return causeWith('FieldValueTypeInvalid', path, { what: 'Invalid value', value, detail });
}

/** A value that must be given: `Required value: …`. */
export function required(path: FieldLike, detail = ''): StatusCause {
  return cause('FieldValueRequired', path, ['Required value', detail]);
}

/** A value that occurs twice where it must be unique. */
export function duplicate(path: FieldLike, value: unknown): StatusCause {
  return causeWith('FieldValueDuplicate', path, { what: 'Duplicate value', value });
}

/** A value that names something that does not exist. */
export function notFound(path: FieldLike, value: unknown): StatusCause {
  return causeWith('FieldValueNotFound', path, { what: 'Not found', value });
}

/** A value outside an enumeration: `Unsupported value: "x": supported values: "A", "B"`. */
export function notSupported(
  path: FieldLike,
  value: unknown,
  supported: readonly string[],
): StatusCause {
  const detail =
    supported.length === 0 ? '' : `supported values: ${supported.map(goQuote).join(', ')}`;
  return causeWith('FieldValueNotSupported', path, { what: 'Unsupported value', value, detail });
}

/** A value that is well formed and not permitted here. */
export function forbidden(path: FieldLike, detail: string): StatusCause {
  return cause('FieldValueForbidden', path, ['Forbidden', detail]);
}

/** A value of more than `limit` bytes (or characters); the value itself is not shown. */
export function tooLong(
  path: FieldLike,
  limit: number,
  unit: 'byte' | 'character' = 'byte',
): StatusCause {
  return cause('FieldValueTooLong', path, [
    'Too long',
    `may not be more than ${countWithNoun(limit, unit)}`,
  ]);
}

/** A list of `actual` items where `limit` are allowed. */
export function tooMany(path: FieldLike, actual: number, limit: number): StatusCause {
  const detail = `must have at most ${countWithNoun(limit, 'item')}`;
  return cause('FieldValueTooMany', path, ['Too many', String(actual), detail]);
}

/** An internal error during the validation of the value. */
export function internalFieldError(path: FieldLike, detail: string): StatusCause {
  return cause('InternalError', path, ['Internal error', detail]);
}

/** One `invalidValue` for each message of a validator in names.ts. */
export function invalidForEach(
  path: FieldLike,
  value: unknown,
  messages: readonly string[],
): StatusCause[] {
  return messages.map((message) => invalidValue(path, value, message));
}

/** The path of a field whose parent may be the root, which has no path. */
export function childPath(path: FieldPath | undefined, name: string): FieldPath {
  return path ? path.child(name) : new FieldPath(name);
}
