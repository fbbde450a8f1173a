// `kubectl get` of the kinds that CSI drivers use.
import type {
  CSIDriver,
  CSINode,
  VolumeAttachment,
  VolumeAttributesClass,
} from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import {
  ageColumn,
  ageOf,
  column,
  fieldDescription,
  nameColumn,
  type KindTable,
} from './column.ts';

const boolean = { type: 'boolean' } as const;

export const csiDriverTable: KindTable<CSIDriver> = {
  columns: [
    nameColumn,
    column('AttachRequired', fieldDescription('CSIDriverSpec', 'attachRequired'), boolean),
    column('PodInfoOnMount', fieldDescription('CSIDriverSpec', 'podInfoOnMount'), boolean),
    column('StorageCapacity', fieldDescription('CSIDriverSpec', 'storageCapacity'), boolean),
    column('TokenRequests', fieldDescription('CSIDriverSpec', 'tokenRequests')),
    column('RequiresRepublish', fieldDescription('CSIDriverSpec', 'requiresRepublish'), boolean),
    column('Modes', fieldDescription('CSIDriverSpec', 'volumeLifecycleModes')),
    ageColumn,
  ],
  cells: (driver, nowMs) => {
    const spec = driver.spec ?? {};
    const audiences = (spec.tokenRequests ?? []).map(({ audience }) => audience);
    return [
      nameOf(driver),
      spec.attachRequired ?? true,
      spec.podInfoOnMount ?? false,
      spec.storageCapacity ?? false,
      audiences.length === 0 ? '<unset>' : audiences.join(','),
      spec.requiresRepublish ?? false,
      (spec.volumeLifecycleModes ?? []).join(',') || '<none>',
      ageOf(driver, nowMs),
    ];
  },
};

export const csiNodeTable: KindTable<CSINode> = {
  columns: [
    nameColumn,
    column('Drivers', 'Drivers indicates the number of CSI drivers registered on the node', {
      type: 'integer',
    }),
    ageColumn,
  ],
  cells: (node, nowMs) => [nameOf(node), node.spec?.drivers?.length ?? 0, ageOf(node, nowMs)],
};

export const volumeAttachmentTable: KindTable<VolumeAttachment> = {
  columns: [
    nameColumn,
    { ...column('Attacher', fieldDescription('VolumeAttachmentSpec', 'attacher')), format: 'name' },
    column('PV', fieldDescription('VolumeAttachmentSource', 'persistentVolumeName')),
    column('Node', fieldDescription('VolumeAttachmentSpec', 'nodeName')),
    column('Attached', fieldDescription('VolumeAttachmentStatus', 'attached'), boolean),
    ageColumn,
  ],
  cells: (attachment, nowMs) => [
    nameOf(attachment),
    attachment.spec?.attacher ?? '',
    attachment.spec?.source?.persistentVolumeName ?? '',
    attachment.spec?.nodeName ?? '',
    attachment.status?.attached ?? false,
    ageOf(attachment, nowMs),
  ],
};

export const volumeAttributesClassTable: KindTable<VolumeAttributesClass> = {
  columns: [
    nameColumn,
    column('DriverName', fieldDescription('VolumeAttributesClass', 'driverName')),
    ageColumn,
  ],
  cells: (own, nowMs) => [nameOf(own), own.driverName ?? '', ageOf(own, nowMs)],
};
