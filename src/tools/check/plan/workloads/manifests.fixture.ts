// Small manifests for the tests of detection.
import type { Container, Volume } from '../../../../core/api/generated/types.ts';
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';

const metadataOf = (name: string) => ({ name, namespace: 'default' });

/** A StatefulSet with a PVC. */
export function store(
  name: string,
  containers: readonly Partial<Container>[],
  volumes: readonly Volume[] = [],
): KubernetesObject {
  const spec = {
    containers: containers.map((container) => ({ name: 'main', ...container })),
    volumes,
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: metadataOf(name),
    spec: {
      template: { metadata: { labels: { app: name } }, spec },
      volumeClaimTemplates: [{ metadata: { name: 'data' } }],
    },
  } as KubernetesObject;
}

export const secret = (name: string, stringData: Record<string, string>): KubernetesObject =>
  ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: metadataOf(name),
    stringData,
  }) as KubernetesObject;

export const customResource = (apiVersion: string, kind: string, spec: object): KubernetesObject =>
  ({ apiVersion, kind, metadata: metadataOf('db'), spec }) as KubernetesObject;
