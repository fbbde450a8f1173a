// The Multi-Cluster Services API (KEP-1645): custom resources, defined in service-definitions.ts.
import { defineBuiltinResource } from '../define-resource.ts';
import type { Condition, EndpointSlice, SessionAffinityConfig } from '../generated/types.ts';
import { namespaceOf, type KubernetesObject } from '../meta/object.ts';

export interface ServiceExport extends KubernetesObject {
  readonly spec?: {
    readonly exportedLabels?: Readonly<Record<string, string>>;
    readonly exportedAnnotations?: Readonly<Record<string, string>>;
  };
  readonly status?: { readonly conditions?: readonly Condition[] };
}

export interface ImportedPort {
  readonly name?: string;
  readonly protocol?: string;
  readonly appProtocol?: string;
  readonly port: number;
}

export interface ServiceImportSpec {
  readonly type: 'ClusterSetIP' | 'Headless';
  readonly ports: readonly ImportedPort[];
  readonly ips?: readonly string[];
  readonly sessionAffinity?: string;
  readonly sessionAffinityConfig?: SessionAffinityConfig;
}

export interface ServiceImport extends KubernetesObject {
  readonly spec?: ServiceImportSpec;
  readonly status?: { readonly clusters?: readonly { readonly cluster: string }[] };
}

export const MULTICLUSTER_GROUP = 'multicluster.x-k8s.io';
const VERSION = `${MULTICLUSTER_GROUP}/v1alpha1`;
const subresources = ['status'];

export const serviceExports = defineBuiltinResource<ServiceExport>(
  VERSION,
  ['serviceexports', 'ServiceExport'],
  {
    shortNames: ['svcex', 'svcexport'],
    subresources,
  },
);
export const serviceImports = defineBuiltinResource<ServiceImport>(
  VERSION,
  ['serviceimports', 'ServiceImport'],
  {
    shortNames: ['svcim', 'svcimport'],
    subresources,
  },
);

/** Labels on the EndpointSlices of a ServiceImport. */
export const IMPORT_NAME_LABEL = 'multicluster.kubernetes.io/service-name';
export const SOURCE_CLUSTER_LABEL = 'multicluster.kubernetes.io/source-cluster';
/** Marks slices whose endpoints are in a linked cluster. */
export const LINKED_LABEL = 'ordinal.dev/linked';

/** `namespace/name` of the ServiceImport that a slice belongs to, if any. */
export function importKeysOf(slice: EndpointSlice): string[] {
  const name = slice.metadata.labels?.[IMPORT_NAME_LABEL];
  return name === undefined ? [] : [`${namespaceOf(slice)}/${name}`];
}
