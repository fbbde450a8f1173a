// Finds databases that may look persistent, but keep their data outside any PVC: on a node, on NFS
// or in memory.
import { hasPvc } from '../../../catalog/plan/data/data-directories.ts';
import { isTurnedOff } from '../../../catalog/plan/data/persistence.ts';
import type { PersistenceOption } from '../../../catalog/plan/database.ts';
import { inlineVolumesOf } from '../databases.ts';
import type { AuditRule } from '../finding.ts';

/**
 * Reports data on a hostPath or an NFS share. An emptyDir is left to the rule `data-not-on-pvc`.
 */
export const dataOnNodesRule: AuditRule = (facts) =>
  inlineVolumesOf(facts).flatMap(
    ({ storage, place, workloads, dump, use = 'Its pods can write' }) => {
      if (storage === 'emptyDir') return [];
      const isGap = storage === 'hostPath' && !dump;
      const where =
        storage === 'hostPath'
          ? `in the hostPath ${place}, which is lost with its node`
          : `on the NFS share ${place}, whose server may have backups of its own`;
      return {
        rule: 'no-backup',
        severity: isGap ? 'error' : 'warning',
        object: workloads[0].object,
        related: workloads.map(({ object }) => object),
        message: `No backup of the data ${isGap ? 'was found' : 'could be confirmed'}. ${use} ${where}. ${dump ?? 'The backups that the audit knows have only PVCs.'}`,
        steps: [
          {
            how: `Move the data to a PVC, and back that up. If you back it up in another way, accept this finding${dump ? ' with `severity: warning`' : ''}.`,
          },
        ],
      };
    },
  );

export const persistenceOffRule: AuditRule = ({ stores }) =>
  stores.flatMap((store) => {
    const { name, persistence } = store.database;
    const isOff = (way: PersistenceOption) => isTurnedOff(way, store);
    if (!persistence || !hasPvc(store) || !persistence.ways.every(isOff)) return [];
    const options = persistence.ways.map(({ option }) => `\`${option}\``).join(' and ');
    return {
      rule: 'persistence-off',
      severity: 'warning',
      object: store.workload.object,
      message: `${name} has a PVC, but does not write its data there, because ${options} are off. The data is lost with the pod, and backups of the PVC lack it.`,
      steps: [{ how: `${persistence.advice} If it is a cache, accept this finding.` }],
    };
  });
