// Parses object arguments in kubectl's syntax: `pod/web-1 pvc/data-web-1`, `node ordinal-1`.
import type { ResourceDefinition } from '../api/resource-definition.ts';
import { OrdinalError } from '../base/errors.ts';

export interface NamedObject {
  readonly resource: ResourceDefinition;
  readonly name: string;
}

/** Throws OrdinalError `ORD_OBJECT` for a type that is not in `resources`. */
export function parseObjectArguments(
  words: readonly string[],
  resources: readonly ResourceDefinition[],
): NamedObject[] {
  const [first = '', ...names] = words;
  const pairs = first.includes('/')
    ? words.map((word) => word.split('/'))
    : names.map((name) => [first, name]);
  if (words.length > 0 && pairs.length === 0) throw unknown(first, resources);
  return pairs.map(([type = '', name = '', ...rest]) => {
    const resource = resources.find((one) => namesResource(one, type.toLowerCase()));
    if (resource && name !== '' && rest.length === 0 && !name.includes('/')) {
      return { resource, name };
    }
    throw unknown([type, name, ...rest].join('/'), resources);
  });
}

function unknown(text: string, resources: readonly ResourceDefinition[]): OrdinalError {
  const types = resources.map(({ kind, shortNames: [short] }) =>
    short === 'pvc' ? `${short}/NAME` : `${kind.toLowerCase()}/NAME`,
  );
  return new OrdinalError('ORD_OBJECT', `"${text}" is not an object that this command supports`, {
    action: `specify it as ${types.join(', ')}`,
  });
}

/**
 * True if the word names the resource in a form that kubectl accepts: `sts`, `statefulset`,
 * `statefulsets` or `statefulsets.v1.apps`.
 */
export function namesResource(
  { group, version, kind, resource, shortNames }: ResourceDefinition,
  type: string,
): boolean {
  const [plain = '', ...rest] = type.split('.');
  // kubectl also accepts a prefix of the group, as in `ingresses.networking`.
  const given = rest.join('.').replace(new RegExp(`^${version}\\.`), '');
  const isOfGroup = given === '' || `${group}.`.startsWith(`${given}.`);
  return isOfGroup && [resource, kind.toLowerCase(), ...shortNames].includes(plain);
}
