// Unsound applications that a copy or a restore would harm.
import { edited, PASSES, type Twin } from './twin.ts';

export const RESTORE_TWINS: Readonly<Record<string, Twin>> = {
  'a replica set of MongoDB': {
    manifests: edited('mongo-exporter', { server: { args: ['mongod', '--replSet', 'rs0'] } }),
    refusals: { snapshot: PASSES, 'new-name': /could join/, move: /holds their addresses/ },
  },
  'an etcd whose peers have the namespace': {
    manifests: edited('etcd-one', {
      replicas: 3,
      server: { args: ['--initial-cluster=a=http://db-0.db.default.svc:2380'] },
    }),
    refusals: { snapshot: PASSES, verify: /could join/, 'new-namespace': /could join/ },
  },
  'a RabbitMQ whose node has the name of its pod': {
    manifests: edited('rabbit-fixed', { server: { env: [] } }),
    refusals: { snapshot: PASSES, 'new-name': /would start empty/ },
  },
};
