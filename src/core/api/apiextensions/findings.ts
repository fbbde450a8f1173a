// Collects schema violations as upstream's validator does. Each message appears once, and passed
// checks are counted to choose the closest of several alternative schemas.
import type { StatusCause } from '../generated/types.ts';
import { jsonText } from '../meta/exact-json.ts';
import {
  invalidValue,
  notSupported,
  required,
  tooLong,
  tooMany,
  typeInvalid,
} from '../meta/field-errors.ts';

/** Upstream's text for an empty path. */
const NO_PATH = '<nil>';

export class SchemaViolations {
  readonly #causes = new Map<string, StatusCause>();
  /** How many checks were made and passed. */
  matches = 0;

  get causes(): StatusCause[] {
    return [...this.#causes.values()];
  }

  get isValid(): boolean {
    return this.#causes.size === 0;
  }

  add(text: string, cause: StatusCause): void {
    if (!this.#causes.has(text)) this.#causes.set(text, cause);
  }

  merge(other: SchemaViolations): void {
    for (const [text, cause] of other.#causes) this.add(text, cause);
    this.matches += other.matches;
  }
}

/** The location of a value, for error messages and for the field of a cause. */
export interface ValueLocation {
  /** Path within what is validated: `spec.l[0]`; the empty string for the whole. */
  readonly path: string;
  /** Put before the path in causes: `status`. */
  readonly base: string;
}

/** The field of a cause. */
export function fieldOf({ path, base }: ValueLocation): string {
  const own = path.startsWith('.') ? path.slice(1) : path;
  if (own === '') return base === '' ? NO_PATH : base;
  return base === '' ? own : `${base}.${own}`;
}

export function reportWrongType(
  findings: SchemaViolations,
  where: ValueLocation,
  { expected, value }: { expected: string; value: string },
): void {
  const text = `${where.path} in body must be of type ${expected}: ${JSON.stringify(value)}`;
  findings.add(text, typeInvalid(fieldOf(where), value, text));
}

/** Reports a violation with a message of the form `<path> in body should …`. */
export function reportViolation(
  findings: SchemaViolations,
  where: ValueLocation,
  { value, what }: { value: unknown; what: string },
): void {
  const text = `${where.path} in body ${what}`;
  findings.add(text, invalidValue(fieldOf(where), value, text));
}

/** Reports a `multipleOf` that is not positive. */
export function reportBadMultipleOf(
  findings: SchemaViolations,
  where: ValueLocation,
  factor: number,
): void {
  const text = `factor MultipleOf declared for ${where.path} must be positive: ${factor}`;
  findings.add(text, invalidValue(fieldOf(where), factor, text));
}

/** Reports an error that upstream does not attach to a specific field. */
export function reportWithoutField(
  findings: SchemaViolations,
  { base }: ValueLocation,
  text: string,
): void {
  findings.add(text, invalidValue(base === '' ? NO_PATH : base, '', text));
}

export function reportMissingField(findings: SchemaViolations, where: ValueLocation): void {
  findings.add(`${where.path} in body is required`, required(fieldOf(where)));
}

export function tooLongText(findings: SchemaViolations, where: ValueLocation, limit: number): void {
  const text = `${where.path} in body should be at most ${limit} chars long`;
  findings.add(text, tooLong(fieldOf(where), limit));
}

export function reportTooMany(
  findings: SchemaViolations,
  where: ValueLocation,
  { actual, limit, what }: { actual: number; limit: number; what: 'items' | 'properties' },
): void {
  const text = `${where.path} in body should have at most ${limit} ${what}`;
  findings.add(text, tooMany(fieldOf(where), actual, limit));
}

export function reportNotInEnum(
  findings: SchemaViolations,
  where: ValueLocation,
  { value, values }: { value: unknown; values: readonly unknown[] },
): void {
  const texts = values.map((item) => (typeof item === 'string' ? item : jsonText(item)));
  const text = `${where.path} in body should be one of [${texts.join(' ')}]`;
  findings.add(text, notSupported(fieldOf(where), value, texts));
}
