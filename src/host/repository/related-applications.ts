// Finds unchanged applications that the rules need beside the changed ones: those that use a Secret
// that changes, and those that have a PVC that a changed one uses.
import { jsonEqual } from '../../api/meta/json-equal.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../api/meta/object.ts';
import { applicationOf } from '../../lint/plan/application.ts';
import { identityOf } from '../../lint/plan/object-names.ts';
import { jsonText } from './fields.ts';
import type { Deployment, Node } from './node.ts';

export type Versions = Record<'previous' | 'current', readonly KubernetesObject[]>;

/** As in `existingSecret: db`, `secretName: db`, or `secretKeyRef:` with a `name` below it. */
const SECRET_REFERENCE =
  /secret\w{0,20}"?: *(?:\{?\s*(?:"?(?:key|optional)"?:[^,\n]{0,80},?\s*){0,2}"?name"?: *)?(?:&\w+ +)?["']?([\w.-]+)/gi;

export function relatedNodes(
  changed: readonly Versions[],
  candidates: readonly Node[],
  { revision: { index }, readers }: Deployment,
): Set<Node> {
  const secrets = new Set(changed.flatMap(changedSecrets));
  const usesSecret = ({ application: { declaration, inputs } }: Node) =>
    [jsonText(declaration), ...inputs.map((file) => index.textOf(file))].some((text) =>
      [...text.matchAll(SECRET_REFERENCE)].some(([, name = '']) => secrets.has(name)),
    );
  const claims = new Set(changed.flatMap(exchangedClaims));
  const providers = (claims.size > 0 ? index.objectsOfKind('PersistentVolumeClaim') : [])
    .filter(([, one]) => claims.has(nameOf(one)))
    .flatMap(([file]) => readers.get(file) ?? []);
  return new Set([...providers, ...(secrets.size > 0 ? candidates.filter(usesSecret) : [])]);
}

function changedSecrets({ previous, current }: Versions): string[] {
  const { manifests } = applicationOf(current);
  const contentOf = (secret: KubernetesObject | undefined) => ({ ...secret, metadata: {} });
  return previous
    .filter(({ kind }) => kind === 'Secret')
    .filter((one) => !jsonEqual(contentOf(one), contentOf(manifests.get(identityOf(one)))))
    .map(nameOf);
}

/** The names of the PVCs of other applications that only one version mounts. */
function exchangedClaims(versions: Versions): string[] {
  const [before, after] = [applicationOf(versions.previous), applicationOf(versions.current)];
  const own = new Set(
    [...versions.previous, ...versions.current]
      .filter(({ kind }) => kind === 'PersistentVolumeClaim')
      .map((one) => `${namespaceOf(one)}/${nameOf(one)}`),
  );
  if (before.users.size === 0 || after.users.size === 0) return [];
  return [...before.users.keys(), ...after.users.keys()]
    .filter((key) => !own.has(key) && before.users.has(key) !== after.users.has(key))
    .map((key) => key.slice(key.indexOf('/') + 1));
}
