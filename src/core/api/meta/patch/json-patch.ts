// JSON patch (RFC 6902, API-602) as upstream's library understands it: negative indexes count from
// the end, and replacing an absent member of an object adds it.
import jsonPatch, { type Operation } from 'fast-json-patch';
import { jsonText } from '../exact-json.ts';
import { copyJson, isJsonObject, type Json } from '../object.ts';
import { StatusError, statusError } from '../status-error.ts';
import { inapplicablePatch, jsonKind, malformedPatch } from './patch-error.ts';

/** The maximum number of operations in a patch. A longer patch is rejected with 413 (API-112). */
const OPERATIONS_MAX = 10_000;

/**
 * The limit on the total size that copy operations may add, as upstream. Without it, a patch that
 * repeatedly doubles a value would fill memory.
 */
const COPIED_MAX = 3 * 1024 * 1024;
/** The total number of list items that a patch may shift. One insertion can shift a whole list. */
const SHIFTED_MAX = 500_000_000;
/**
 * The maximum depth of the patched document. Move operations could otherwise nest it deeper than
 * the parsers allow.
 */
const DEPTH_MAX = 1000;

const OPERATIONS: ReadonlySet<unknown> = new Set([
  'add',
  'remove',
  'replace',
  'move',
  'copy',
  'test',
]);

interface Step {
  readonly op: string;
  readonly path: string;
  readonly from?: string;
  readonly value: Json;
}

function notDecodable(value: Json, type: string): StatusError {
  const what = `cannot unmarshal ${jsonKind(value)} into Go value of type ${type}`;
  return malformedPatch(`error decoding patch: json: ${what}`);
}

const TEXTS = ['op', 'path', 'from'] as const;

/** Throws 400 for a malformed operation. Null counts as an empty one. */
function checkTypes(item: Json): void {
  if (item === null) return;
  if (!isJsonObject(item)) throw notDecodable(item, 'handlers.jsonPatchOp');
  for (const name of TEXTS) {
    const text = item[name] ?? '';
    if (typeof text !== 'string') {
      const what = `cannot unmarshal ${jsonKind(text)} into Go struct field`;
      throw malformedPatch(
        `error decoding patch: json: ${what} jsonPatchOp.${name} of type string`,
      );
    }
  }
}

function readStep(item: Json): Step {
  const { op, path, from, value = null } = isJsonObject(item) ? item : {};
  if (typeof op !== 'string' || !OPERATIONS.has(op) || typeof path !== 'string') {
    throw inapplicablePatch();
  }
  // A later operation may reach into the value: work on a copy.
  if (op !== 'move' && op !== 'copy') return { op, path, value: copyJson(value) };
  if (typeof from !== 'string') throw inapplicablePatch();
  return { op, path, from, value: null };
}

function readSteps(patch: Json): Step[] {
  if (patch === null) return [];
  if (!Array.isArray(patch)) throw notDecodable(patch, '[]handlers.jsonPatchOp');
  if (patch.length > OPERATIONS_MAX) {
    const count = `${OPERATIONS_MAX}, got ${patch.length}`;
    const detail = `The allowed maximum operations in a JSON patch is ${count}`;
    throw statusError('RequestEntityTooLarge', `Request entity too large: ${detail}`);
  }
  patch.forEach(checkTypes);
  return patch.map(readStep);
}

function isContainer(value: Json | undefined): value is Json[] | { [key: string]: Json } {
  return typeof value === 'object' && value !== null;
}

function member(container: Json[] | { [key: string]: Json }, key: string): Json | undefined {
  return Object.hasOwn(container, key) ? (container as { [key: string]: Json })[key] : undefined;
}

/**
 * Resolves a segment of a JSON pointer to a list index. `room` is 1 if the index may be one past
 * the end.
 */
function resolveIndex(part: string, length: number, room: 0 | 1): string {
  if (room === 1 && part === '-') return String(length);
  if (!/^[+-]?[0-9]+$/.test(part)) throw inapplicablePatch();
  const index = Number(part) < 0 ? Number(part) + length + room : Number(part);
  if (index < 0 || index >= length + room) throw inapplicablePatch();
  return String(index);
}

interface Place {
  /** The pointer with negative indexes and `-` resolved. */
  readonly pointer: string;
  /** True when there is a value at the pointer. */
  readonly present: boolean;
}

/**
 * Resolves a JSON pointer, whose parent must exist. With `inserting`, it may point one past the end
 * of a list.
 */
function locate(document: Json, pointer: string, inserting: boolean): Place {
  if (pointer !== '' && !pointer.includes('/')) throw inapplicablePatch();
  const parts = pointer.split('/').slice(1);
  let container: Json | undefined = document;
  let present = true;
  const plain = parts.map((part, position) => {
    if (!isContainer(container)) throw inapplicablePatch();
    const last = position === parts.length - 1;
    const key = jsonPatch.unescapePathComponent(part);
    const room = last && inserting ? 1 : 0;
    const resolved = Array.isArray(container) ? resolveIndex(key, container.length, room) : key;
    present = Object.hasOwn(container, resolved);
    container = member(container, resolved);
    return jsonPatch.escapePathComponent(resolved);
  });
  return { pointer: plain.map((part) => `/${part}`).join(''), present };
}

/** Translates a step for the library, which follows the RFC strictly. Undefined for a no-op. */
function translate(document: Json, step: Step): Operation | undefined {
  const { op, value } = step;
  if (step.path === '' && (op === 'replace' ? !isContainer(value) : op !== 'test')) {
    throw inapplicablePatch();
  }
  const place = locate(document, step.path, op === 'add');
  if (op === 'remove') {
    if (!place.present) throw inapplicablePatch();
    return { op, path: place.pointer };
  }
  if (op === 'test') {
    // A missing member passes a test for null.
    return !place.present && value === null ? undefined : { op, path: place.pointer, value };
  }
  return { op: place.present && op === 'replace' ? 'replace' : 'add', path: place.pointer, value };
}

/** Applies steps one after the other, and counts what they cost. */
class Patcher {
  #document: Json;
  #copied = 0;
  #shifted = 0;

  constructor(document: Json) {
    this.#document = document;
  }

  apply(step: Step): void {
    if (step.op === 'move' || step.op === 'copy') return this.#carry(step);
    const operation = translate(this.#document, step);
    if (operation !== undefined) this.#perform(operation);
  }

  /** Returns the patched document. Throws 422 if the patch has nested it too deeply. */
  result(): Json {
    if (isDeeper(this.#document, DEPTH_MAX)) throw inapplicablePatch();
    return this.#document;
  }

  #perform(operation: Operation): void {
    const { op, path } = operation;
    if (op === 'add' || op === 'remove') this.#countShifted(path);
    this.#document = jsonPatch.applyOperation(this.#document, operation, false, true).newDocument;
  }

  #countShifted(pointer: string): void {
    const end = pointer.lastIndexOf('/');
    if (!/^[0-9]+$/.test(pointer.slice(end + 1))) return;
    const list: unknown = jsonPatch.getValueByPointer(this.#document, pointer.slice(0, end));
    if (!Array.isArray(list)) return;
    this.#shifted += list.length - Number(pointer.slice(end + 1));
    if (this.#shifted > SHIFTED_MAX) throw inapplicablePatch();
  }

  #carry(step: Step): void {
    const source = locate(this.#document, step.from ?? '', false);
    // Copying an absent member yields null, but moving one is an error.
    if (step.from === '' || (!source.present && step.op === 'move')) throw inapplicablePatch();
    const found = source.present
      ? (jsonPatch.getValueByPointer(this.#document, source.pointer) as Json)
      : null;
    const value = step.op === 'copy' ? this.#copyOf(found) : found;
    if (step.op === 'move') this.#perform({ op: 'remove', path: source.pointer });
    const target = locate(this.#document, step.path, true);
    this.#perform({ op: 'add', path: target.pointer, value });
  }

  #copyOf(value: Json): Json {
    this.#copied += jsonText(value).length;
    if (this.#copied > COPIED_MAX) throw inapplicablePatch();
    return copyJson(value);
  }
}

function isDeeper(value: Json, levels: number): boolean {
  if (!isContainer(value)) return false;
  if (levels === 0) return true;
  const members: readonly Json[] = Array.isArray(value) ? value : Object.values(value);
  return members.some((member) => isDeeper(member, levels - 1));
}

/**
 * `document` with the operations applied. The input is not changed and may be frozen. Throws
 * StatusError: 400 if the patch is not a list of operations, 413 for too many, 422 for one that
 * fails or costs too much.
 */
export function applyJsonPatch(document: Json, patch: Json): Json {
  const patched = applyIfTestsPass(document, patch);
  if (patched === undefined) throw inapplicablePatch();
  return patched;
}

/** As `applyJsonPatch`, but returns undefined if a `test` operation finds another value. */
export function applyIfTestsPass(document: Json, patch: Json): Json | undefined {
  const steps = readSteps(patch);
  try {
    const patcher = new Patcher(copyJson(document));
    for (const step of steps) patcher.apply(step);
    return patcher.result();
  } catch (error) {
    if (error instanceof StatusError) throw error;
    if (isFailedTest(error)) return undefined;
    if (isPatchFailure(error)) throw inapplicablePatch();
    throw error;
  }
}

const isFailedTest = (error: unknown) =>
  error instanceof jsonPatch.JsonPatchError && error.name === 'TEST_OPERATION_FAILED';

/** The library throws its own error, and a TypeError for `__proto__`. */
function isPatchFailure(error: unknown): boolean {
  return error instanceof jsonPatch.JsonPatchError || error instanceof TypeError;
}
