// Finds what an unknown field was meant to be: one with a similar name, or one at another level.
import type { ValuePath } from '../../../core/api/meta/decode-context.ts';
import { builtinTypes, type TypeRef } from '../../../core/api/meta/type-model.ts';
import { isSpeltLike } from '../../../core/base/pure/misspelling.ts';

interface Level {
  readonly type: string;
  /** `spec.containers[].` */
  readonly prefix: string;
}

/**
 * How many levels away a misplaced field is searched for. This is the distance from a set's spec to
 * its containers.
 */
const DISTANCE_MAX = 3;
/** Fields that are too common for a match to be meaningful. */
const EVERYWHERE = /^(name|namespace|type|kind|apiVersion|status|metadata|spec)$/;

/** The path of the known field, such as `spec.containers[].volumeMounts`. */
export function suggestedField(model: string, path: ValuePath): string | undefined {
  const keys = path.filter((key) => typeof key === 'string');
  const name = keys.pop() ?? '';
  const ancestors: Level[] = [];
  let own: Level = { type: model, prefix: '' };
  for (const key of keys) {
    const [child] = childOf(own, key);
    if (!child) return undefined;
    ancestors.unshift(own);
    own = child;
  }
  const alike = namesOf(own).find((known) => isSpeltLike(name, known));
  if (alike !== undefined) return own.prefix + alike;
  if (EVERYWHERE.test(name)) return undefined;
  // Searches the levels above, below and beside the field, nearest first.
  let levels = [own];
  for (let distance = 0; distance < DISTANCE_MAX; distance++) {
    levels = [...ancestors.slice(distance, distance + 1), ...levels.flatMap(childrenOf)];
    const home = levels.find((level) => namesOf(level).includes(name));
    if (home) return home.prefix + name;
  }
  return undefined;
}

const namesOf = ({ type }: Level) => [...(builtinTypes.type(type)?.fields.keys() ?? [])];

const childrenOf = (level: Level) =>
  namesOf(level).flatMap((name) => (name === 'status' ? [] : childOf(level, name)));

function childOf({ type, prefix }: Level, name: string): Level[] {
  const field: TypeRef | undefined = builtinTypes.type(type)?.fields.get(name)?.type;
  const [item, brackets] = field?.form === 'list' ? [field.item, '[]'] : [field, ''];
  return item?.form === 'object'
    ? [{ type: item.name, prefix: `${prefix}${name}${brackets}.` }]
    : [];
}
