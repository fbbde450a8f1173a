// The OpenAPI names of types, such as `io.k8s.api.core.v1.PodSpec`. The type model has only
// unqualified names, so each type is assigned to the first group that refers to it, starting with
// the core group.
import { DEFAULT_VERSION } from '../../../core/api/emulated-version.ts';
import { GO_TYPE_RENAMES } from '../../../core/api/meta/go-names.ts';
import { typesAt, type ObjectType, type TypeRef } from '../../../core/api/meta/type-model.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { builtinResources } from '../../../core/api/resources.ts';

const META = 'io.k8s.apimachinery.pkg.apis.meta.v1';
const META_TYPES = new Set([
  'Condition',
  'DeleteOptions',
  'FieldSelectorRequirement',
  'LabelSelector',
  'LabelSelectorRequirement',
  'ListMeta',
  'ManagedFieldsEntry',
  'ObjectMeta',
  'OwnerReference',
  'Preconditions',
  'ShardInfo',
  'Status',
  'StatusCause',
  'StatusDetails',
]);

/** The named type of a value, or of the elements of a list or map. */
function namedType(type: TypeRef): string | undefined {
  if (type.form === 'list') return namedType(type.item);
  if (type.form === 'map') return namedType(type.value);
  return type.form === 'object' ? type.name : undefined;
}

/** The type `root`, followed by all types that can be nested in it, in the default version. */
export function reachableTypes(root: string): ObjectType[] {
  const found = new Map<string, ObjectType>();
  const pending = [root];
  for (let name = pending.pop(); name !== undefined; name = pending.pop()) {
    const type = found.has(name) ? undefined : typesAt(DEFAULT_VERSION).type(name);
    if (!type) continue;
    found.set(name, type);
    for (const { type: fieldType } of type.fields.values()) {
      const reference = namedType(fieldType);
      if (reference !== undefined) pending.push(reference);
    }
  }
  return [...found.values()];
}

type Packaged = Pick<ResourceDefinition, 'group' | 'version' | 'model'>;

/** Types that occur only as request bodies of subresources. */
const SUBRESOURCE_BODIES: readonly Packaged[] = [
  { group: 'autoscaling', version: 'v1', model: 'Scale' },
  { group: 'policy', version: 'v1', model: 'Eviction' },
  { group: 'authentication.k8s.io', version: 'v1', model: 'TokenRequest' },
];

/** Types that belong to the core group, although only other groups refer to them. */
const CORE_TYPES = ['TopologySelectorLabelRequirement', 'TopologySelectorTerm'];

/** The package name of a group version, such as `io.k8s.api.apps.v1`. */
function packageOf({ group, version }: Packaged): string {
  if (group === 'apiextensions.k8s.io') {
    return `io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.${version}`;
  }
  if (group === 'apiregistration.k8s.io') {
    return `io.k8s.kube-aggregator.pkg.apis.apiregistration.${version}`;
  }
  return `io.k8s.api.${group === '' ? 'core' : group.split('.', 1)[0]}.${version}`;
}

function namesByType(): ReadonlyMap<string, string> {
  const names = new Map([...META_TYPES].map((name) => [name, `${META}.${name}`]));
  for (const name of CORE_TYPES) names.set(name, `io.k8s.api.core.v1.${name}`);
  const inOrder = builtinResources.toSorted(
    (a, b) => Number(a.group !== '') - Number(b.group !== ''),
  );
  for (const resource of [...inOrder, ...SUBRESOURCE_BODIES]) {
    for (const { name } of reachableTypes(resource.model)) {
      const own = GO_TYPE_RENAMES.get(name) ?? name;
      if (!names.has(name)) names.set(name, `${packageOf(resource)}.${own}`);
    }
  }
  return names;
}

export interface GroupVersionKind {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
}

function kindsByType(): ReadonlyMap<string, GroupVersionKind> {
  const bodies = SUBRESOURCE_BODIES.map((body) => ({ ...body, kind: body.model }));
  const status = { group: '', version: 'v1', kind: 'Status', model: 'Status' };
  return new Map(
    [...builtinResources, ...bodies, status].map(({ model, group, version, kind }) => [
      model,
      { group, version, kind },
    ]),
  );
}

let kinds: ReadonlyMap<string, GroupVersionKind> | undefined;

/** The group, version and kind of a type; undefined if the type is not a top-level kind. */
export function kindOfType(type: string): GroupVersionKind | undefined {
  kinds ??= kindsByType();
  return kinds.get(type);
}

let names: ReadonlyMap<string, string> | undefined;

/** The OpenAPI name of a type. */
export function schemaName(type: string): string {
  names ??= namesByType();
  return names.get(type) ?? type;
}
