// Recognizes the objects of a Helm release, which are changed through Helm and not directly.
import { commandOf, quotedCommand, type Command } from '../../base/pure/command.ts';
import { namespaceOf, type KubernetesObject } from './object.ts';

export const HELM_RELEASE_NAME = 'meta.helm.sh/release-name';
export const HELM_RELEASE_NAMESPACE = 'meta.helm.sh/release-namespace';

const NAME = /^[a-z0-9][a-z0-9.-]{0,62}$/;

const ifValid = (name: string | undefined) =>
  name !== undefined && NAME.test(name) ? name : undefined;

/** The release that an object is annotated with. The name is not validated. */
export const releaseNameOf = ({ metadata }: KubernetesObject) =>
  metadata.annotations?.[HELM_RELEASE_NAME];

export const releaseNamespaceOf = ({ metadata }: KubernetesObject) =>
  metadata.annotations?.[HELM_RELEASE_NAMESPACE];

/**
 * The object's release name, or undefined if the name is invalid. The result is safe to use in
 * printed commands.
 */
export const helmReleaseOf = (object: KubernetesObject) => ifValid(releaseNameOf(object));

/** Whether the object is a Secret or ConfigMap in which Helm stores a revision of a release. */
export const isReleaseRecord = ({ kind, metadata }: KubernetesObject) =>
  (kind === 'Secret' || kind === 'ConfigMap') && metadata.labels?.['owner'] === 'helm';

/** The label selector for the records of a release. */
export const releaseRecordSelector = (release: string) => `owner=helm,name=${release}`;

/** Returns a predicate for the records of the release that `member` belongs to. */
export function isReleaseRecordOf(member: KubernetesObject): (object: KubernetesObject) => boolean {
  const release = releaseNameOf(member);
  return (object) =>
    release !== undefined &&
    isReleaseRecord(object) &&
    object.metadata.labels?.['name'] === release;
}

/**
 * Returns the `keep` annotation for a Helm-managed set that is converted between StatefulSet and
 * OrdinalSet. Without it, Helm deletes the set when it upgrades or rolls back to a revision that
 * has the other kind.
 */
export function keptByHelm(object: KubernetesObject): Record<string, string> {
  return helmReleaseOf(object) ? { 'helm.sh/resource-policy': 'keep' } : {};
}

/**
 * The instructions for rolling the release back. For an OrdinalSet, they warn that a revision with
 * a StatefulSet can delete the set.
 */
export function helmRollbackText(object: KubernetesObject, release: string): string {
  const helm = (...args: string[]) =>
    quotedCommand('helm', ...args, '-n', namespaceOfRelease(object));
  const limit =
    object.kind === 'OrdinalSet'
      ? `. A revision with a StatefulSet can delete this set, so take REVISION from ${helm('history', release)}, and check that ` +
        `${helm('get', 'manifest', release, '--revision', 'REVISION')} contains kind: OrdinalSet`
      : '';
  return `${helm('rollback', release, 'REVISION')}${limit}`;
}

/** The upgrade to the user's CHART, with the values that the release has. */
export function helmUpgradeCommand(object: KubernetesObject, release: string): Command {
  const place = ['-n', namespaceOfRelease(object)];
  return commandOf('helm', 'upgrade', release, 'CHART', ...place, '--reset-then-reuse-values');
}

const namespaceOfRelease = (object: KubernetesObject) =>
  ifValid(releaseNamespaceOf(object)) ?? namespaceOf(object);
