// Finds the CronJobs that run `ordinal backup` for a set.
import { releaseNameOf } from '../../core/api/meta/helm-release.ts';
import { keyOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../../core/api/meta/status-error.ts';
import { cronJobs } from '../../core/api/other-resources.ts';
import type { Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';
import { matchesAnyNamespace } from '../backup/plan/namespace-patterns.ts';
import { kindAndNameOf } from '../lint/plan/object-names.ts';
import { SCOPE_WILDCARD, type BackupCall } from './plan/backups/ordinal/calls.ts';
import { callsOfCronJob } from './plan/backups/ordinal/runs.ts';

function covers({ namespace, subject, excludedNamespaces }: BackupCall, set: KubernetesObject) {
  return (
    [SCOPE_WILDCARD, namespaceOf(set)].includes(namespace) &&
    [SCOPE_WILDCARD, kindAndNameOf(set), `release/${releaseNameOf(set)}`].includes(subject) &&
    !matchesAnyNamespace(excludedNamespaces, namespaceOf(set))
  );
}

/** As `NAMESPACE/NAME`. The sets share a namespace, and others count if the user may read them. */
export async function findSchedules(
  client: Client,
  sets: readonly KubernetesObject[],
): Promise<string[]> {
  if (!sets[0]) return [];
  const list = (selection: { namespace?: string }) =>
    listAll(client.resource(cronJobs), selection).catch(ignoring(isNotFoundOrForbidden));
  const { items = [] } =
    (await list({})) ?? (await list({ namespace: namespaceOf(sets[0]) })) ?? {};
  return items
    .filter((job) => callsOfCronJob(job).some((call) => sets.some((set) => covers(call, set))))
    .map(keyOf);
}
