// Recognizes the objects of a Helm release, which are changed through Helm and not directly.
import { namespaceOf, type KubernetesObject } from './object.ts';

const NAME = /^[a-z0-9][a-z0-9.-]{0,62}$/;

/** These names are printed in commands, so an invalid one is ignored. */
function helmAnnotation({ metadata }: KubernetesObject, key: string): string | undefined {
  const name = metadata.annotations?.[`meta.helm.sh/${key}`];
  return name !== undefined && NAME.test(name) ? name : undefined;
}

export const helmReleaseOf = (object: KubernetesObject) => helmAnnotation(object, 'release-name');

/** How to roll the release back. A revision with another kind would delete an OrdinalSet. */
export function helmRollbackText(object: KubernetesObject, release: string): string {
  const namespace = helmAnnotation(object, 'release-namespace') ?? namespaceOf(object);
  const limit =
    object.kind === 'OrdinalSet'
      ? ' (`helm get manifest --revision` must show an OrdinalSet for it)'
      : '';
  return `\`helm rollback ${release} REVISION -n ${namespace}\`${limit}`;
}
