// The groupsnapshot.storage.k8s.io controller, which snapshots several local volumes at the same
// moment. As with single snapshots, the group snapshots of other drivers are left to those drivers'
// controllers.
import { keyOf, nameOf } from '../../../core/api/meta/object.ts';
import {
  volumeGroupSnapshotContents,
  volumeGroupSnapshots,
  type VolumeGroupSnapshotContent,
} from '../../../core/api/snapshot/group-snapshot-resources.ts';
import type { VolumeSnapshot } from '../../../core/api/snapshot/snapshot-resources.ts';
import { inSequence, type Runnable } from '../../../core/base/runnable.ts';
import type { ControllerContext } from '../../../core/client/controller-context.ts';
import { createController } from '../../../core/client/controller.ts';
import { createEventRecorder } from '../../../core/client/event-recorder.ts';
import { watchMapped } from '../../../core/client/watches.ts';
import type { SnapshotBackend } from './snapshot-backend.ts';
import { createSnapshotStore } from './snapshot-store.ts';
import { syncGroupContent } from './sync-group-content.ts';
import { syncGroup } from './sync-group.ts';

export function createVolumeGroupSnapshotController(
  context: ControllerContext,
  { backend }: { backend: SnapshotBackend },
): Runnable {
  const { clock, logger, metrics, informers } = context;
  const store = createSnapshotStore(context);
  const recorder = createEventRecorder({ ...context, component: 'snapshot-controller' });
  const parts = { store, recorder, clock };
  const groupInformer = informers.informer(volumeGroupSnapshots);
  const contentInformer = informers.informer(volumeGroupSnapshotContents);
  const base = { clock, logger, metrics };
  const groups = createController({
    ...base,
    name: 'volumegroupsnapshot',
    informers: [store.claimInformer],
    watches: [
      watchMapped(groupInformer, (group) => [keyOf(group)]),
      watchMapped(contentInformer, groupOf),
      watchMapped(store.snapshotInformer, groupsOfMember),
    ],
    reconcile: (key) => syncGroup(key, parts),
  });
  const contents = createController({
    ...base,
    name: 'volumegroupsnapshotcontent',
    watches: [watchMapped(contentInformer, (content) => [nameOf(content)])],
    reconcile: (name) => syncGroupContent(name, { ...parts, backend }),
  });
  return inSequence([recorder, groups, contents]);
}

function groupOf({ spec }: VolumeGroupSnapshotContent): string[] {
  const { namespace = '', name = '' } = spec.volumeGroupSnapshotRef;
  return [`${namespace}/${name}`];
}

function groupsOfMember({ metadata }: VolumeSnapshot): string[] {
  return (metadata.ownerReferences ?? [])
    .filter(({ kind }) => kind === volumeGroupSnapshots.kind)
    .map(({ name }) => `${metadata.namespace}/${name}`);
}
