// Workloads of the namespace `shop`, with only what tells which PVCs they use.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';

export const setOf = (name: string, replicas: number) =>
  ({
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { namespace: 'shop', name },
    spec: { replicas, template: {}, volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
  }) as KubernetesObject;

export const deploymentOf = (claimName: string) =>
  ({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { namespace: 'shop', name: 'wiki' },
    spec: {
      template: {
        spec: { containers: [], volumes: [{ name: 'a', persistentVolumeClaim: { claimName } }] },
      },
    },
  }) as KubernetesObject;
