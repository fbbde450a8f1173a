// `backup verify --all-namespaces`: verifies the next namespace in the last backup of a cluster.
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { operationContextOf } from '../../../core/volume-copy/operation-context.ts';
import { describeBackups } from '../format/backup-description.ts';
import { backupScopeOf } from '../format/backup-format.ts';
import { readClusterIdentity, clusterOriginOf } from '../format/cluster-id.ts';
import { matchesAnyNamespace } from '../plan/namespace-patterns.ts';
import { nextNamespaces } from '../retention/next-namespaces.ts';
import { hasRules } from '../retention/retention.ts';
import { openLocation } from '../storage/open-location.ts';
import { NotIsolated } from './try-copy.ts';
import { verifyBackup, type VerifyOptions, type VerifyResult } from './verify.ts';

/**
 * Verifies the next namespace. An inconclusive result is not stored, so the same namespace would
 * stay next for ever. The following namespaces are therefore tried until one gives a result. Throws
 * unless all namespaces that were tried have passed.
 */
export async function verifyNextNamespace(
  cluster: OpenCluster,
  options: VerifyOptions,
): Promise<void> {
  const work = operationContextOf(options);
  const { from, order } = await planTurn(cluster, options);
  const inconclusive: string[] = [];
  for (const namespace of order) {
    work.warn(`it is the turn of namespace ${namespace}`);
    let result: VerifyResult['result'] | undefined;
    const onResult = (report: VerifyResult) => {
      result = report.result;
      options.onResult?.(report);
    };
    try {
      await verifyBackup(cluster, { ...options, from, set: `namespace/${namespace}`, onResult });
      break;
    } catch (error) {
      work.signal.throwIfAborted();
      // If NetworkPolicies are not enforced, the loop ends too, because no other namespace could be
      // isolated either.
      const isOfCluster = error instanceof NotIsolated && error.rule === 'policies-not-enforced';
      if (result !== 'inconclusive' || isOfCluster) throw error;
      work.warn(errorMessage(error));
      inconclusive.push(namespace);
    }
  }
  if (inconclusive.length === 0) return;
  const message = `these namespaces could not be verified: ${inconclusive.join(', ')}`;
  throw new OrdinalError('ORD_VERIFY_INCONCLUSIVE', message, { action: 'see the reasons above' });
}

async function planTurn({ client }: OpenCluster, options: VerifyOptions) {
  if (
    options.set !== undefined ||
    hasRules(options) ||
    (options.run ?? options.runIn) !== undefined
  ) {
    const message = '--all-namespaces takes no application, no --run and no --keep option';
    throw new OrdinalError('ORD_BACKUP_WHAT', message, { action: 'remove one of them' });
  }
  const { place, backup } = await openLocation(
    options.from,
    options.environment ?? {},
    operationContextOf(options),
  );
  const names = (await place.list()).filter((name) => backupScopeOf(name) === 'all');
  const all = await describeBackups(place, names);
  const here = await readClusterIdentity(client, undefined);
  const newest = backup
    ? all.find(({ name }) => name === backup)
    : (all.findLast(({ info }) => clusterOriginOf(info, here) === 'own') ?? all.at(-1));
  const order = (newest ? nextNamespaces(newest, all) : []).filter(
    (namespace) => !matchesAnyNamespace(options.excludeNamespace, namespace),
  );
  if (!newest || order.length === 0) {
    const message = `${options.from} has no backup of a whole cluster with the data of a volume`;
    throw new OrdinalError('ORD_BACKUP_MISSING', message, { action: 'see `ordinal backup list`' });
  }
  return {
    from: backup ? options.from : `${options.from.replace(/\/+$/, '')}/${newest.name}`,
    order,
  };
}
