// Zero-valued objects as Go serializes them, for watch bookmarks.
import { decodeObject } from './decode.ts';
import { isJsonObject, type JsonObject } from './object.ts';

const POD_TEMPLATE = ['template.spec.containers'];
const WORKLOAD = ['spec.selector', 'spec.template.spec.containers'];

/** The fields of each type that are serialized as null. */
const NULLS: Readonly<Record<string, readonly string[]>> = {
  Pod: ['spec.containers'],
  PodTemplate: POD_TEMPLATE,
  StatefulSet: WORKLOAD,
  Deployment: WORKLOAD,
  DaemonSet: WORKLOAD,
  ReplicaSet: WORKLOAD,
  Job: ['spec.template.spec.containers'],
  CronJob: ['spec.jobTemplate.spec.template.spec.containers'],
  LimitRange: ['spec.limits'],
  CSINode: ['spec.drivers'],
  CertificateSigningRequest: ['spec.request'],
};

/** Returns the zero-valued fields of a built-in type, other than its kind and metadata. */
export function zeroValuedFields(type: string): JsonObject {
  const { metadata: _, ...members } = decodeObject({}, { type }).object;
  for (const path of NULLS[type] ?? []) setNull(members, path.split('.'));
  return members;
}

function setNull(object: JsonObject, [first = '', ...rest]: readonly string[]): void {
  const member = object[first];
  if (rest.length === 0) object[first] = null;
  else if (isJsonObject(member)) setNull(member, rest);
}
