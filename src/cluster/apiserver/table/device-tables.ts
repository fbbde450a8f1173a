// `kubectl get` of devices and of claims for them.
import type {
  DeviceClass,
  ResourceClaim,
  ResourceClaimTemplate,
  ResourceSlice,
  ResourceSliceSpec,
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

export const deviceClassTable: KindTable<DeviceClass> = {
  columns: [nameColumn, ageColumn],
  cells: (deviceClass, nowMs) => [nameOf(deviceClass), ageOf(deviceClass, nowMs)],
};

export const claimTemplateTable: KindTable<ResourceClaimTemplate> = {
  columns: [nameColumn, ageColumn],
  cells: (template, nowMs) => [nameOf(template), ageOf(template, nowMs)],
};

export const resourceClaimTable: KindTable<ResourceClaim> = {
  columns: [
    nameColumn,
    column('State', 'A summary of the current state (allocated, pending, reserved, etc.).'),
    ageColumn,
  ],
  cells: (claim, nowMs) => [nameOf(claim), stateOf(claim), ageOf(claim, nowMs)],
};

function stateOf({ metadata, status }: ResourceClaim): string {
  const isDeleted = metadata.deletionTimestamp !== undefined;
  const states = isDeleted ? ['deleted'] : [];
  if (status?.allocation) {
    states.push('allocated');
    if ((status.reservedFor ?? []).length > 0) states.push('reserved');
  } else if (!isDeleted) states.push('pending');
  return states.join(',');
}

export const resourceSliceTable: KindTable<ResourceSlice> = {
  columns: [
    nameColumn,
    column('Node', fieldDescription('ResourceSliceSpec', 'nodeName')),
    column('Driver', fieldDescription('ResourceSliceSpec', 'driver')),
    column('Pool', fieldDescription('ResourcePool', 'name')),
    ageColumn,
  ],
  cells: (slice, nowMs) => {
    const { spec }: { readonly spec?: Partial<ResourceSliceSpec> } = slice;
    const { nodeName = '', driver = '', pool } = spec ?? {};
    return [nameOf(slice), nodeName, driver, pool?.name ?? '', ageOf(slice, nowMs)];
  },
};
