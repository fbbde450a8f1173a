// How objects are told apart and named in findings.
import { isBuiltIn } from '../../../core/api/meta/built-in.ts';
import {
  isJsonObject,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';

/** `statefulset/db`, as kubectl takes it. */
export const kindAndNameOf = (object: KubernetesObject) =>
  `${object.kind.toLowerCase()}/${nameOf(object)}`;

/**
 * A key that ignores the API version and, for built-in kinds, the group, which has changed over
 * time.
 */
export function identityOf(object: KubernetesObject): string {
  const group = isBuiltIn(object) ? '' : `.${object.apiVersion.split('/')[0]}`;
  return `${object.kind}${group}/${namespaceOf(object)}/${nameOf(object)}`;
}

/** `example.com/Cluster`. */
export const groupKindOf = ({ apiVersion, kind }: KubernetesObject) =>
  `${apiVersion.split('/').at(-2) ?? ''}/${kind}`;

/** For a CRD, the `group/Kind` of the objects that it defines. Undefined for any other object. */
export function definedKindOf(object: KubernetesObject): string | undefined {
  const spec = object.kind === 'CustomResourceDefinition' && 'spec' in object && object.spec;
  if (!isJsonObject(spec) || !isJsonObject(spec['names'])) return undefined;
  const group = spec['group'];
  const kind = spec['names']['kind'];
  return typeof group === 'string' && typeof kind === 'string' ? `${group}/${kind}` : undefined;
}

const LISTED_MAX = 3;

/** `a`, `a and b`, `a, b, c and 2 more`. */
export function listText(items: readonly string[]): string {
  const rest = items.length - LISTED_MAX;
  const shown = rest > 0 ? [...items.slice(0, LISTED_MAX), `${rest} more`] : items;
  return [shown.slice(0, -1).join(', '), shown.at(-1)].filter(Boolean).join(' and ');
}
