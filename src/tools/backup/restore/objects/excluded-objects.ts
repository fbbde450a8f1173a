// `--exclude-namespace` and `--exclude-kind` of a restore. Pure.
import { groupKindOf, apiGroupOf, isVolume } from '../../../../core/api/meta/group-kind.ts';
import { titleOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { type Warn } from '../../../../core/base/pure/warning.ts';
import { homeNamespaceOf } from '../../objects/home-namespace.ts';
import { isPattern, matchesNamespace } from '../../plan/namespace-patterns.ts';

export interface Exclusions {
  readonly excludeNamespace?: readonly string[] | undefined;
  /**
   * The kinds to skip, each written as `Certificate`, `certificates` or
   * `certificates.cert-manager.io`.
   */
  readonly excludeKind?: readonly string[] | undefined;
}

/** Throws OrdinalError `ORD_BACKUP_WHAT` for a name that matches nothing, as a misspelt one. */
export function withoutExcluded(
  objects: readonly KubernetesObject[],
  { excludeNamespace = [], excludeKind = [] }: Exclusions,
  warn: Warn,
): KubernetesObject[] {
  const excluded = new Set<KubernetesObject>();
  const exclude = (what: string, found: readonly KubernetesObject[]) => {
    if (found.length === 0) {
      const action = 'check the name; --dry-run shows the namespaces and kinds of the backup';
      throw new OrdinalError('ORD_BACKUP_WHAT', `the backup has no ${what} to exclude`, { action });
    }
    for (const object of found) excluded.add(object);
  };
  const namespaces = [...new Set(objects.map(homeNamespaceOf))];
  const expand = (word: string) => {
    if (!isPattern(word)) return word;
    const found = namespaces.filter((namespace) => matchesNamespace(word, namespace));
    if (found.length === 0) warn(`no namespace of the backup matches ${word}`);
    return found;
  };
  for (const name of new Set(excludeNamespace.flatMap(expand))) {
    exclude(
      `namespace ${name}`,
      objects.filter((object) => homeNamespaceOf(object) === name),
    );
    for (const one of objects.filter((object) => namespacesBehind(object).includes(name))) {
      warn(`${titleOf(one)} is not created, because it depends on the excluded namespace ${name}`);
      excluded.add(one);
    }
  }
  for (const word of excludeKind) {
    const found = objects.filter((object) => isOfKind(object, word));
    exclude(`kind ${word}`, found);
    if (groupKindOf(found[0]!) === '/PersistentVolumeClaim')
      warn(
        'PVCs are excluded, so no data is restored, and sets without PVCs start on empty volumes',
      );
  }
  return objects.filter((object) => !excluded.has(object));
}

function isOfKind(object: KubernetesObject, word: string): boolean {
  const [name = '', ...group] = word.toLowerCase().split('.');
  const kind = object.kind.toLowerCase();
  const spellings = [kind, `${kind}s`, `${kind}es`, kind.replace(/y$/, 'ies')];
  return spellings.includes(name) && (group.length === 0 || group.join('.') === apiGroupOf(object));
}

interface Served {
  readonly service?: { readonly namespace?: string };
}

/**
 * The namespaces on which a cluster-scoped object depends, and with which it is excluded. A webhook
 * or an APIService without its server would make requests fail in the whole cluster.
 */
function namespacesBehind(object: KubernetesObject): (string | undefined)[] {
  if (isVolume(object)) return [object.spec?.claimRef?.namespace];
  if (!/^(admission|api)registration\.k8s\.io$/.test(apiGroupOf(object))) return [];
  const { spec, webhooks = [] } = object as {
    spec?: Served;
    webhooks?: { clientConfig?: Served }[];
  };
  return [spec, ...webhooks.map((webhook) => webhook.clientConfig)].map(
    (webhook) => webhook?.service?.namespace,
  );
}
