// Finds the kinds that kubectl's words name, as in `pod/web-1 pvc/data-web-1` or `node ordinal-1`.
import { parseArguments } from '../api/meta/object-arguments.ts';
import type { ResourceDefinition } from '../api/resource-definition.ts';
import { builtinResources } from '../api/resources.ts';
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
  const parsed = words.length === 0 ? [] : parseArguments(words);
  if (typeof parsed === 'string') throw unknown(words.join(' '), resources);
  return parsed.map(({ type, name }) => {
    const resource = resources.find((definition) => namesResource(definition, type.toLowerCase()));
    if (resource && name !== undefined) return { resource, name };
    throw unknown(name === undefined ? type : `${type}/${name}`, resources);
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

/** A kind whose CRD may give it a singular name other than the kind in lowercase. */
export type NamedResource = ResourceDefinition & { readonly singularName?: string };

/**
 * True if the word names the resource in a form that kubectl accepts: `sts`, `statefulset`,
 * `statefulsets` or `statefulsets.v1.apps`.
 */
export function namesResource(
  { group, version, kind, resource, shortNames, singularName }: NamedResource,
  type: string,
): boolean {
  const [plain = '', ...rest] = type.split('.');
  // kubectl also accepts a prefix of the group, as in `ingresses.networking`.
  const given = rest.join('.').replace(new RegExp(`^${version}\\.`), '');
  const isOfGroup = given === '' || `${group}.`.startsWith(`${given}.`);
  return isOfGroup && [resource, kind.toLowerCase(), singularName, ...shortNames].includes(plain);
}

/**
 * The kinds that a word may mean, beginning with the one that kubectl chooses. A full name wins
 * over a short one, a whole group over a prefix, and a built-in kind over all others.
 */
export function resourcesNamed(served: readonly NamedResource[], type: string): NamedResource[] {
  const preferences = [
    (resource: NamedResource) => namesResource({ ...resource, shortNames: [] }, type),
    (resource: NamedResource) => type.endsWith(`.${resource.group}`),
  ];
  let fitting = served.filter((resource) => namesResource(resource, type));
  for (const isPreferred of preferences)
    if (fitting.some(isPreferred)) fitting = fitting.filter(isPreferred);
  const builtin = fitting.find((resource) =>
    builtinResources.some(({ group }) => group === resource.group),
  );
  if (builtin) return [builtin];
  // The best version of each kind comes first.
  return fitting
    .filter(
      (resource, at) => fitting.findIndex((other) => fullName(other) === fullName(resource)) === at,
    )
    .sort((a, b) => Number(a.group > b.group) - Number(a.group < b.group));
}

/** `backups.velero.io`. */
export const fullName = ({ resource, group }: ResourceDefinition) =>
  [resource, group].filter(Boolean).join('.');
