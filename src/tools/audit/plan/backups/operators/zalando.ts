// Zalando's operator dumps a database with a CronJob. The database pods also archive WAL and base
// backups, but no Kubernetes object reports on those.
import type { CronJob } from '../../../../../core/api/generated/types.ts';
import { namespaceOf } from '../../../../../core/api/meta/object.ts';
import { OPERATED_KINDS } from '../../../../catalog/plan/operated-volumes.ts';
import { podSpecOf } from '../../content.ts';
import { listOf } from '../../inventory.ts';
import type { Volume } from '../../volume.ts';
import { lastRunOf } from '../cron-jobs.ts';
import { EvidenceByClaim, type DoubtfulBackup } from '../source.ts';
import { operatorSource } from './operator-source.ts';

const KIND = OPERATED_KINDS.zalando;
const ARCHIVE = /^WAL[EG]?_\w+_(BUCKET|PREFIX)$/;
const ARCHIVED: DoubtfulBackup = {
  doubt:
    'Its pods are set up to archive WAL and base backups, and no object shows whether that succeeds.',
  proof: 'absent',
};

const archives = ({ pods, workloads }: Volume) =>
  [...pods, ...workloads].some((user) =>
    podSpecOf(user).containers.some(({ env = [] }) =>
      env.some(({ name, value, valueFrom }) => ARCHIVE.test(name) && Boolean(value ?? valueFrom)),
    ),
  );

export const zalando = operatorSource({
  kinds: [KIND],
  index(inventory) {
    const cronJobs = new EvidenceByClaim<CronJob>();
    for (const cronJob of listOf<CronJob>(inventory, 'cronjobs.batch')) {
      const { name = '', labels } = cronJob.metadata;
      const ofLabels = labels?.['application']?.startsWith('spilo')
        ? labels[KIND.nameLabel]
        : undefined;
      const database = ofLabels ?? /^logical-backup-(.+)/.exec(name)?.[1];
      if (database !== undefined) cronJobs.add(namespaceOf(cronJob), database, [cronJob]);
    }
    return {
      of: ({ name }, volume) => [
        ...cronJobs.of(namespaceOf(volume.claim), name).map(lastRunOf),
        ...(archives(volume) ? [ARCHIVED] : []),
      ],
    };
  },
});
