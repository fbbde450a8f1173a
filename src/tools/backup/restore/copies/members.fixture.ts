// A set `db` in the namespace `shop`, for tests of what its members know of each other.
import type { Container, EnvVar } from '../../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { AnySet } from '../../../../core/api/ordinal/any-set.ts';

const field = (name: string, fieldPath: string): EnvVar => ({
  name,
  valueFrom: { fieldRef: { fieldPath } },
});

const DOWNWARD = [
  field('POD', 'metadata.name'),
  field('NS', 'metadata.namespace'),
  field('IP', 'status.podIP'),
];

export interface Layout extends Partial<Container> {
  /** The content of a file in a mounted ConfigMap. */
  readonly file?: string;
  readonly replicas?: number;
  readonly namespace?: string;
}

/** The set comes first. Its container has the variables `POD`, `NS` and `IP`. */
export function buildApplication(layout: Layout): [AnySet, ...KubernetesObject[]] {
  const { file = '', replicas = 3, namespace = 'shop', env = [], ...rest } = layout;
  const metadata = { namespace, name: 'db' };
  const labels = { app: 'db' };
  const volumeMounts = ['data', 'files'].map((name) => ({ name, mountPath: `/${name}` }));
  const container = { name: 'main', image: 'app', env: [...DOWNWARD, ...env], volumeMounts };
  const volumes = [{ name: 'files', configMap: { name: 'db' } }];
  const storage = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  const spec = {
    replicas,
    serviceName: 'db',
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [{ ...container, ...rest }], volumes } },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: storage }],
  };
  const files = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { file } };
  return [{ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec }, files];
}

export const etcdWith = (peer: string, ...more: string[]): Layout => ({
  image: 'quay.io/coreos/etcd:v3.5.0',
  args: [`--initial-advertise-peer-urls=http://${peer}:2380`, ...more],
});

export const rabbitWith = (variables: Record<string, string> = {}): Layout => ({
  image: 'rabbitmq:4.2',
  replicas: 1,
  env: Object.entries(variables).map(([name, value]) => ({ name, value })),
});

export const LONG_NODE = { RABBITMQ_NODENAME: 'rabbit@$(POD).db.$(NS).svc.cluster.local' };
