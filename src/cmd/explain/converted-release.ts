// Recognizes a Helm release whose StatefulSets have been converted, so that `ordinal plan` applies
// the post-renderer that its upgrades need.
import { helmReleaseOf } from '../../core/api/meta/helm-release.ts';
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../core/api/meta/status-error.ts';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import type { Client } from '../../core/client/client.ts';
import { postRender, statefulSetsIn } from '../../operator/integrations/helm.ts';
import type { InstalledRelease } from '../../tools/lint/render/installed-release.ts';

export interface Conversion {
  readonly postRender: (manifests: string) => string;
  /** The options of `helm upgrade`. Undefined if no render has had a StatefulSet to convert. */
  readonly options: (helmMajor: number) => string[] | undefined;
}

export async function readConversion(
  client: Client,
  release: string,
  { objects, knowsOrdinalSets }: InstalledRelease,
): Promise<Conversion | undefined> {
  // Right after `adopt`, the release still has a StatefulSet.
  const kinds = knowsOrdinalSets ? ['StatefulSet'] : ['StatefulSet', 'OrdinalSet'];
  const sets = objects.filter(({ kind }) => kinds.includes(kind));
  const converted: string[] = [];
  for (const set of sets) {
    const name = { namespace: namespaceOf(set), name: nameOf(set) };
    const live = await client
      .resource(ordinalSets)
      .get(name)
      .catch(ignoring(isNotFoundOrForbidden));
    if (live && helmReleaseOf(live) === release) converted.push(name.name);
  }
  if (converted.length === 0) return undefined;
  const isWhole = converted.length === sets.length;
  const used = new Set<string>();
  return {
    postRender(manifests) {
      const names = statefulSetsIn(manifests).filter((name) => isWhole || converted.includes(name));
      for (const name of names) used.add(name);
      return names.length > 0 ? postRender(manifests, names) : manifests;
    },
    options(helmMajor) {
      if (used.size === 0) return undefined;
      const words = [...(helmMajor < 4 ? ['post-render'] : []), ...(isWhole ? [] : used)];
      return [
        '--post-renderer',
        'ordinal',
        ...words.flatMap((word) => ['--post-renderer-args', word]),
      ];
    },
  };
}
