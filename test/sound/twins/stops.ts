// Unsound applications whose pods lose keys when they stop, or would not return.
import { manifestsOf } from '../sound-sets.ts';
import { edited, PASSES, type Twin } from './twin.ts';

const pretending = (value: string) =>
  edited('redis-behind-shell', { server: { env: [{ name: 'PRETEND', value }] } });

const LATEST = edited('pg-latest-cached', { server: { imagePullPolicy: 'Always' } });
const NOT_ADMITTED = /would not admit its next pod: .*serviceaccount "db" not found/;

export const STOP_TWINS: Readonly<Record<string, Twin>> = {
  'a Redis behind a shell that cannot be made to save, in a move': {
    manifests: pretending('not-first,locked'),
    writesOnlyDump: true,
    refusals: { move: /may lose its newest keys when it stops.*password/ },
  },
  'a Redis behind a shell whose writes cannot be paused, in a move': {
    manifests: pretending('not-first,no-pause'),
    writesOnlyDump: true,
    refusals: { move: /refuses `CLIENT PAUSE`/ },
  },
  'that Redis, but a backup leaves it running, and a restore only warns': {
    manifests: pretending('not-first,no-pause'),
    writesOnlyDump: true,
    refusals: { 'without-snapshots': PASSES, 'in-place': PASSES },
    warning: /may lose its newest keys/,
  },
  'an always pulled postgres:latest, which a backup leaves running': {
    manifests: LATEST,
    refusals: { 'without-snapshots': PASSES },
    warning: /^(?![^]*stopping pod)[^]*is pulled at each start, so it was copied while it ran/,
  },
  'that image, but other commands only warn': {
    manifests: LATEST,
    refusals: { restart: PASSES, 'delete-pod': PASSES, move: PASSES },
    warning: /is pulled at each start/,
  },
  'a pod whose ServiceAccount is gone, which a backup leaves running': {
    manifests: manifestsOf('pg-latest-cached'),
    losesAccount: true,
    refusals: {
      restart: PASSES,
      'delete-pod': PASSES,
      'without-snapshots': PASSES,
    },
    warning: NOT_ADMITTED,
  },
  'that pod, in a restore': {
    manifests: manifestsOf('pg-latest-cached'),
    losesAccount: true,
    refusals: { snapshot: PASSES, 'in-place': NOT_ADMITTED },
  },
  'a Patroni whose store is in the cluster that it leaves': {
    manifests: edited('patroni-shared-store', {
      config: { PATRONI_SCOPE: 'db', PATRONI_ETCD3_HOSTS: 'etcd:2379' },
    }),
    isAtOnce: true,
    refusals: { move: /Patroni records in etcd which member of db may lead/ },
  },
};
