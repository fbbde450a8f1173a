// The Secrets in which Helm stores the release that a set belongs to.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';

export const releaseNameOf = ({ metadata }: AnySet) =>
  metadata.annotations?.['meta.helm.sh/release-name'];

export function isReleaseOf(set: AnySet): (object: KubernetesObject) => boolean {
  const release = releaseNameOf(set);
  return ({ kind, metadata: { labels } }) =>
    release !== undefined &&
    (kind === 'Secret' || kind === 'ConfigMap') &&
    labels?.['owner'] === 'helm' &&
    labels['name'] === release;
}
