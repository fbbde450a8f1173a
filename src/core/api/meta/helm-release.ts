// Recognizes the objects of a Helm release, which are changed through Helm and not directly.
import { namespaceOf, type KubernetesObject } from './object.ts';

const NAME = /^[a-z0-9][a-z0-9.-]{0,62}$/;

/** These names are printed in commands, so an invalid one is ignored. */
function helmAnnotation({ metadata }: KubernetesObject, key: string): string | undefined {
  const name = metadata.annotations?.[`meta.helm.sh/${key}`];
  return name !== undefined && NAME.test(name) ? name : undefined;
}

export const helmReleaseOf = (object: KubernetesObject) => helmAnnotation(object, 'release-name');

/**
 * The annotation for a set that changes its kind. Without it, Helm deletes the set when an upgrade
 * or a rollback has the other kind.
 */
export function keptByHelm(object: KubernetesObject): Record<string, string> {
  return helmReleaseOf(object) ? { 'helm.sh/resource-policy': 'keep' } : {};
}

/** How to roll the release back. A revision with another kind would delete an OrdinalSet. */
export function helmRollbackText(object: KubernetesObject, release: string): string {
  const namespace = helmAnnotation(object, 'release-namespace') ?? namespaceOf(object);
  const limit =
    object.kind === 'OrdinalSet'
      ? '. A revision with a StatefulSet can delete this set, so take REVISION from `helm history`, and check that ' +
        `\`helm get manifest ${release} -n ${namespace} --revision REVISION\` contains kind: OrdinalSet`
      : '';
  return `\`helm rollback ${release} REVISION -n ${namespace}\`${limit}`;
}
