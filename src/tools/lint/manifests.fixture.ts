// Small manifests for the tests of the rules, and what the rules find in them.
import type { KubernetesObject } from '../../core/api/meta/object.ts';
import { lintObjects } from './lint-objects.ts';
import type { RuleName } from './plan/finding.ts';
import type { RenderedVersions } from './plan/renders.ts';

export function object(type: string, name: string, fields: object = {}): KubernetesObject {
  const [apiVersion = '', kind = ''] = type.split(' ');
  return { apiVersion, kind, metadata: { name, namespace: 'shop' }, ...fields };
}

export const annotated = (one: KubernetesObject, annotations: Record<string, string>) => ({
  ...one,
  metadata: { ...one.metadata, annotations },
});

export const hook = (one: KubernetesObject, events: string) =>
  annotated(one, { ...one.metadata.annotations, 'helm.sh/hook': events });

/** Of a kind that has no namespace. */
export const clusterScopedObject = (type: string, name: string) => ({
  ...object(type, name),
  metadata: { name },
});

export const CLAIM = {
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Gi' } },
};
export const mountAt = (mountPath: string, more = {}) => ({
  volumeMounts: [{ name: 'data', mountPath, ...more }],
});

interface Parts {
  readonly spec?: object;
  readonly pod?: object;
  readonly container?: object;
}

export function workload(type: string, name: string, { spec, pod, container }: Parts) {
  const containers = [{ name: 'main', image: 'app:1', ...mountAt('/data'), ...container }];
  const template = { metadata: { labels: { app: name } }, spec: { containers, ...pod } };
  return object(type, name, {
    spec: { selector: { matchLabels: { app: name } }, template, ...spec },
  });
}

export function set(name: string, parts: Parts = {}) {
  const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: CLAIM }];
  const spec = { serviceName: name, volumeClaimTemplates, ...parts.spec };
  return workload('apps/v1 StatefulSet', name, { ...parts, spec });
}

export const claim = (name: string, spec = {}) =>
  object('v1 PersistentVolumeClaim', name, { spec: { ...CLAIM, ...spec } });

/** It mounts the PVC of the same name. */
export function deployment(name: string, parts: Parts = {}) {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: name } }];
  return workload('apps/v1 Deployment', name, { ...parts, pod: { volumes, ...parts.pod } });
}

export const secret = (value: string) => object('v1 Secret', 'auth', { stringData: { value } });
export const secretAs = (name: string) => ({
  env: [{ name, valueFrom: { secretKeyRef: { name: 'auth', key: 'value' } } }],
});

/** Each finding of the rule as a line: its severity, its message and its commands. */
export const linesOf = (wanted: RuleName) => (renders: RenderedVersions) =>
  lintObjects({ release: 'db', ...renders })
    .findings.filter(({ rule }) => rule === wanted)
    .map(({ severity, message, steps }) => {
      const commands = steps.flatMap((step) => step.commands ?? []);
      return [`${severity}: ${message}`, ...commands.map(({ args }) => args.join(' '))].join('; ');
    })
    .join('\n');
