// The description of an exported Service that a cluster sends to its linked clusters.
import { isListOf } from '../../base/pure/lists.ts';
import type { EndpointSlicePort, Endpoint } from '../generated/types.ts';
import { validateDns1123Label } from '../meta/names.ts';
import { isJsonObject } from '../meta/object.ts';
import type { ServiceImportSpec } from './service-resources.ts';

export interface ExportedService {
  readonly namespace: string;
  readonly name: string;
  /** When the ServiceExport was created. If exports conflict, the oldest one wins. */
  readonly since: string;
  readonly spec: Omit<ServiceImportSpec, 'ips'>;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly slices: readonly ExportedSlice[];
}

export interface ExportedSlice {
  readonly name: string;
  readonly ports: readonly EndpointSlicePort[];
  readonly endpoints: readonly Pick<Endpoint, 'addresses' | 'hostname' | 'conditions'>[];
}

/** A linked cluster, as far as it is known. */
export interface ClusterSetPeer {
  readonly id: string;
  /** By `namespace/name`, with NAT addresses. Undefined until the peer has reported. */
  readonly exports: ReadonlyMap<string, ExportedService> | undefined;
}

/** This cluster and those that it has a tunnel to. */
export interface ClusterSet {
  ownId(): string;
  peers(): readonly ClusterSetPeer[];
  /** Sends an export to the peers; undefined withdraws it. */
  publish(key: string, service: ExportedService | undefined): void;
  /** Reports the keys of changed exports. No keys means that the peers themselves have changed. */
  subscribe(listener: (keys?: readonly string[]) => void): () => void;
}

/** Checks only the shape. The API server validates the values when they are written. */
export function isExportedService(value: unknown): value is ExportedService {
  if (!isJsonObject(value)) return false;
  const { namespace, name, since, spec, labels, annotations, slices } = value;
  return (
    [namespace, name].every(isLabel) &&
    typeof since === 'string' &&
    [labels, annotations].every(isJsonObject) &&
    isJsonObject(spec) &&
    isListOf(spec['ports'], isJsonObject) &&
    isListOf(slices, isSlice)
  );
}

const isText = (value: unknown) => typeof value === 'string';
const isLabel = (value: unknown) => isText(value) && validateDns1123Label(value).length === 0;

function isSlice(value: unknown): boolean {
  const isEndpoint = (endpoint: unknown) =>
    isJsonObject(endpoint) && isListOf(endpoint['addresses'], isText);
  return (
    isJsonObject(value) &&
    isText(value['name']) &&
    isListOf(value['ports'], isJsonObject) &&
    isListOf(value['endpoints'], isEndpoint)
  );
}
