// Distinguishes a misspelt kind or apiVersion from a custom resource whose CRD is not installed
// yet.
import { isSpeltLike } from '../base/pure/misspelling.ts';
import type { CustomResourceDefinition } from './generated/types.ts';
import type { KubernetesObject } from './meta/object.ts';
import { ordinalSets } from './ordinal/any-set.ts';
import { groupVersion } from './resource-definition.ts';
import { builtinResources } from './resources.ts';

interface KnownKinds {
  /** The kinds that the server has in the manifest's apiVersion. */
  readonly served: readonly string[];
  /** All manifests that are applied together. */
  readonly manifests: readonly KubernetesObject[];
}

const groupOf = (apiVersion: string) => (apiVersion.includes('/') ? apiVersion.split('/')[0]! : '');

/**
 * Explains why a kind that the server does not serve must be a mistake. Undefined if its CRD may be
 * installed later.
 */
export function unservedKindMessage(
  { apiVersion, kind }: KubernetesObject,
  { served, manifests }: KnownKinds,
): string | undefined {
  const group = groupOf(apiVersion);
  const isDefinedHere = manifests.some((object) => {
    const { spec } = object as Partial<CustomResourceDefinition>;
    return (
      object.kind === 'CustomResourceDefinition' &&
      spec?.group === group &&
      spec.names?.kind === kind
    );
  });
  const isBuiltIn =
    !group.includes('.') || builtinResources.some((definition) => definition.group === group);
  if (isDefinedHere || (!isBuiltIn && served.length === 0)) return undefined;
  const meant = similarKind({ apiVersion, kind }, served);
  if (meant?.kind === kind && meant.apiVersion === apiVersion) return undefined;
  const hint = meant ? `; did you mean ${meant.kind} in ${meant.apiVersion}?` : '';
  return `the API server has no kind ${kind} in ${apiVersion}${hint}`;
}

type Kind = Pick<KubernetesObject, 'apiVersion' | 'kind'>;

/** The kind with a similar name, among those `served` in its apiVersion or the common ones. */
export function similarKind(
  { apiVersion, kind }: Kind,
  served: readonly string[],
): Kind | undefined {
  const candidates = [
    ...served.map((servedKind) => ({ kind: servedKind, apiVersion })),
    ...[...builtinResources, ordinalSets].map((definition) => ({
      kind: definition.kind,
      apiVersion: groupVersion(definition),
    })),
  ];
  return (
    candidates.find((candidate) => candidate.kind === kind) ??
    candidates.find((candidate) => isSpeltLike(kind, candidate.kind))
  );
}
