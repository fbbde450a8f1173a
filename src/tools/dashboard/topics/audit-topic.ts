// The topic that runs one audit of the cluster, as `ordinal audit` does. The page reopens the topic
// to repeat the audit.
import type { Clock } from '../../../core/base/clock.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { auditCluster } from '../../audit/audit-cluster.ts';
import { viewOf } from '../../audit/report/view.ts';
import type { WriteStep } from '../../explain/written.ts';
import type { Handlers } from './topic.ts';

const LIMITS = {
  rows: 200,
  soundRows: 200,
  groupsOfRule: 20,
  hint: 'Choose a namespace, or use the option --all of `ordinal audit`.',
};

interface AuditAccess {
  readonly cluster: OpenCluster;
  readonly clock: Clock;
  readonly write: WriteStep;
  readonly isOneNamespace: boolean;
}

export const auditTopic = ({
  cluster,
  clock,
  write,
  isOneNamespace,
}: AuditAccess): Handlers<'audit'> => ({
  async audit({ namespace }, channel) {
    const options = {
      namespace: isOneNamespace ? cluster.namespace : namespace || undefined,
      ownNamespace: cluster.namespace,
      accepted: [],
      acceptedGaps: new Map<string, string>(),
      write,
    };
    const reading = { client: cluster.client, clock, signal: channel.signal };
    await channel.send(viewOf(await auditCluster(options, reading), LIMITS));
  },
});
