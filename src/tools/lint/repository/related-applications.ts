// Finds unchanged applications that the rules need beside the changed ones: those that use a Secret
// that changes, and those that have a PVC or a StorageClass that a changed one needs.
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import { applicationOf } from '../plan/application.ts';
import { sizeOf } from '../plan/effect/growth.ts';
import { identityOf } from '../plan/object-names.ts';
import { jsonText, textAt } from './fields.ts';
import type { ApplicationTree, ApplicationNode } from './node.ts';

export type ObjectsByRevision = Record<'previous' | 'current', readonly KubernetesObject[]>;

/** As in `existingSecret: db`, `secretName: db`, or `secretKeyRef:` with a `name` below it. */
const SECRET_REFERENCE =
  /secret\w{0,20}"?: *(?:\{?\s*(?:"?(?:key|optional)"?:[^,\n]{0,80},?\s*){0,2}"?name"?: *)?(?:&\w+ +)?["']?([\w.-]+)/gi;

/**
 * Returns the `candidates` that refer to a changed Secret, or whose own name is a prefix of such a
 * Secret's name.
 */
export async function usersOfSecrets(
  changed: readonly ObjectsByRevision[],
  candidates: readonly ApplicationNode[],
  { revision: { index } }: ApplicationTree,
): Promise<ApplicationNode[]> {
  const secrets = new Set(changed.flatMap(changedSecrets));
  if (secrets.size === 0) return [];
  const starts = new Set([...secrets].flatMap(dashPrefixesOf));
  const isUser = async ({ application }: ApplicationNode) => {
    const { declaration, inputs, settings, isRelease } = application;
    const mayBeChart = isRelease === true || application.deployer === 'argocd';
    if (mayBeChart && starts.has(application.name.split('/').at(-1) ?? '')) return true;
    // The settings of a release have its values, wherever they come from.
    const values = isRelease ? await settings?.().catch(() => undefined) : undefined;
    return [jsonText([declaration, values]), ...inputs.map((file) => index.readText(file))].some(
      (text) => [...text.matchAll(SECRET_REFERENCE)].some(([, name = '']) => secrets.has(name)),
    );
  };
  const verdicts = await Promise.all(candidates.map(isUser));
  return candidates.filter((_, position) => verdicts[position]);
}

/**
 * The dash-separated prefixes of a name. A chart names its Secrets after the release, so the Secret
 * `db-auth` may belong to the release `db-auth` or `db`.
 */
export const dashPrefixesOf = (name: string) =>
  name.split('-').map((_, index, parts) => parts.slice(0, index + 1).join('-'));

export function providersOfStorage(
  changed: readonly ObjectsByRevision[],
  deployment: ApplicationTree,
): ApplicationNode[] {
  const providersOf = (kind: string, names: readonly string[]) =>
    (names.length > 0 ? deployment.revision.index.objectsOfKind(kind) : [])
      .filter(([, one]) => names.includes(nameOf(one)))
      .flatMap(([file]) => deployment.readers.get(file) ?? []);
  return [
    ...providersOf('PersistentVolumeClaim', changed.flatMap(exchangedClaims)),
    ...providersOf('StorageClass', changed.flatMap(classesOfResizedClaims)),
  ];
}

function classesOfResizedClaims({ previous, current }: ObjectsByRevision): string[] {
  const isClaim = ({ kind }: KubernetesObject) => kind === 'PersistentVolumeClaim';
  const sizes = new Map(
    previous.filter(isClaim).map((object) => [identityOf(object), sizeOf(object)]),
  );
  return current
    .filter(
      (object) => sizes.has(identityOf(object)) && sizes.get(identityOf(object)) !== sizeOf(object),
    )
    .flatMap((object) => textAt(object, 'spec', 'storageClassName') ?? []);
}

function changedSecrets({ previous, current }: ObjectsByRevision): string[] {
  const { manifests } = applicationOf(current);
  const contentOf = (secret: KubernetesObject | undefined) => ({ ...secret, metadata: {} });
  return previous
    .filter(({ kind }) => kind === 'Secret')
    .filter((object) => !jsonEqual(contentOf(object), contentOf(manifests.get(identityOf(object)))))
    .map(nameOf);
}

/** The names of the PVCs of other applications that only one version mounts. */
function exchangedClaims(versions: ObjectsByRevision): string[] {
  const before = applicationOf(versions.previous);
  const after = applicationOf(versions.current);
  const own = new Set(
    [...versions.previous, ...versions.current]
      .filter(({ kind }) => kind === 'PersistentVolumeClaim')
      .map((object) => `${namespaceOf(object)}/${nameOf(object)}`),
  );
  if (before.users.size === 0 || after.users.size === 0) return [];
  return [...before.users.keys(), ...after.users.keys()]
    .filter((key) => !own.has(key) && before.users.has(key) !== after.users.has(key))
    .map((key) => key.slice(key.indexOf('/') + 1));
}
