// Finds the Helm releases whose last operation is pending or has failed.
import { helmReleaseOf } from '../../core/api/meta/helm-release.ts';
import { isPending, releaseStateOf, UNSETTLED_STATUSES } from '../../core/api/meta/helm-state.ts';
import { namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../core/api/meta/status-error.ts';
import { secrets } from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';
import type { ClusterFacts } from './plan/facts.ts';
import { explainRelease } from './plan/kinds/explain-release.ts';
import type { DerivedExplanation } from './plan/reason.ts';
import { factsInNamespace } from './read-facts.ts';

interface Question {
  readonly client: Client;
  readonly namespace: string | undefined;
  /** Only the release of this object is looked at. Its other objects have not been read. */
  readonly object?: KubernetesObject | undefined;
}

/** Few readers may list Secrets, so a missing permission is not reported. */
export async function explainReleases(
  { client, namespace, object }: Question,
  facts: ClusterFacts,
): Promise<DerivedExplanation[]> {
  const own = object && helmReleaseOf(object);
  if (object && own === undefined) return [];
  const list = async (selector: string, place = namespace) => {
    const selection = {
      labelSelector: `owner=helm,${selector}`,
      ...(place && { namespace: place }),
    };
    const found = await listAll(client.resource(secrets), selection).catch(ignoring(isForbidden));
    return found?.items ?? [];
  };
  const unsettled = await list(
    `${own ? `name=${own},` : ''}status in (${UNSETTLED_STATUSES.join()})`,
  );
  const placeOf = (record: KubernetesObject) =>
    `${namespaceOf(record)}/${record.metadata.labels?.['name']}`;
  const deployed = unsettled.length > 0 ? await list('status=deployed') : [];
  return [...new Set(unsettled.map(placeOf))].flatMap((place) => {
    const state = releaseStateOf(
      [...unsettled, ...deployed].filter((one) => placeOf(one) === place),
    )!;
    const isShown = object ? isPending(state) : UNSETTLED_STATUSES.includes(state.status);
    return isShown ? explainRelease(state, factsInNamespace(state.namespace, facts)) : [];
  });
}
