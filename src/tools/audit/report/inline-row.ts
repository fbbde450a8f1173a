// The row of a volume that has no PVC.
import { labelOf } from '../../lint/plan/object-names.ts';
import type { InlineVolume } from '../plan/databases.ts';
import type { VolumeRow } from './report.ts';

export function inlineRow(volume: InlineVolume): Omit<VolumeRow, 'findings'> {
  const { storage, place, workloads, dump } = volume;
  const [{ namespace, pod }] = workloads;
  const node = pod.nodeName ?? pod.nodeSelector?.['kubernetes.io/hostname'];
  const deletedBy = {
    hostPath: [`the loss of ${node === undefined ? 'its node' : `node ${node}`}`],
    emptyDir: ['deleting its pod'],
    nfs: [],
  };
  return {
    object: place,
    namespace,
    status: storage,
    usedBy: workloads.map(({ object }) => labelOf(object)),
    capacityBytes: 0,
    usedPercent: null,
    inodesPercent: null,
    reclaimPolicy: null,
    backup: storage === 'nfs' || dump ? 'unknown' : 'not-found',
    lastBackup: null,
    deletedBy: deletedBy[storage],
  };
}
