// MinIO.
import type { Database } from '../database.ts';
import { claimRules, OPERATOR_IGNORES, OPERATOR_REJECTS, type Operator } from '../operator.ts';
import { bitnamiVolume } from '../vendor-volumes.ts';

const OPERATOR: Operator = {
  name: "MinIO's operator",
  kind: 'Tenant.minio.min.io',
  changes: [
    ...claimRules(['spec.pools[].volumeClaimTemplate.spec'], {
      smaller: OPERATOR_IGNORES,
      otherClass: OPERATOR_IGNORES,
    }),
    {
      fields: ['spec.pools[].servers', 'spec.pools[].volumesPerServer'],
      when: 'changes',
      ...OPERATOR_REJECTS,
    },
    {
      fields: ['spec.pools[]'],
      when: 'is-removed',
      severity: 'warning',
      needsOne: true,
      effect: 'stops the servers of this pool, whether or not they still have objects',
      advice: 'Decommission the pool first.',
    },
  ],
  deletesClaims: false,
  endings: ['-hl'],
};

export const MINIO = {
  name: 'MinIO',
  image: /^minio(-|$)/,
  files: {
    directories: { Bitnami: '/bitnami/minio/data' },
    sources: {
      Bitnami: ['bitnami/charts', 'bitnami/minio/values.yaml'],
    },
    vendorVolumes: [bitnamiVolume('minio', '2025', '/bitnami/minio/data')],
  },
  members: {
    quorum: true,
    isSharded: true,
    advice: 'A pool cannot shrink. Add a smaller pool, and decommission the old one.',
  },
  space: {
    filledBy: 'old versions of objects. Expire them with a lifecycle rule',
    neverDelete: 'files on the volume, least of all in .minio.sys',
  },
  protocol: {
    name: 's3',
    ports: [9000],
    hasCommonPort: true,
    portName: /^((minio|s3)(-api|-port)?|api|endpoint)$/,
    command: /(^|[\s/])minio server\s/,
    users: [],
    defaultLogin: { user: 'minioadmin', password: 'minioadmin' },
    forwardsWrites: true,
  },
  logSigns: [
    { sign: /Unable to use the drive .*(access denied|permission denied)/, cause: 'owner' },
  ],
  operators: [OPERATOR],
  peers: { stored: false },
  writesFilesOnce: true,
} satisfies Database;
