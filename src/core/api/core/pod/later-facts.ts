// The pod fields that Kubernetes has gained since the version of the client package.
import type { LaterField } from '../../group-facts.ts';

const POINTER = { pointer: true } as const;

const user = (number: number, text: string): LaterField => ({
  since: '1.37',
  type: 'int64',
  number,
  text,
  facts: POINTER,
});
const OF_FILE = 'The UID that owns the file. It takes precedence over defaultUser.';
const OF_FILES = 'The UID that owns the files for which no user is set.';

const hostCgroupNamespace = (number: number | string): LaterField => ({
  since: '1.38',
  type: 'boolean',
  number,
  text: "Whether the container shares the host's cgroup namespace.",
  facts: POINTER,
});

/** By `Type.field`. A type that the package lacks consists of its fields here. */
export const laterFields: Readonly<Record<string, LaterField>> = {
  'ClusterTrustBundleProjection.user': user(6, OF_FILE),
  'ConfigMapVolumeSource.defaultUser': user(5, OF_FILES),
  'DownwardAPIVolumeFile.user': user(5, OF_FILE),
  'DownwardAPIVolumeSource.defaultUser': user(3, OF_FILES),
  'KeyToPath.user': user(4, OF_FILE),
  'PodCertificateProjection.user': user(8, OF_FILE),
  'ProjectedVolumeSource.defaultUser': user(3, OF_FILES),
  'SecretVolumeSource.defaultUser': user(5, OF_FILES),
  'ServiceAccountTokenProjection.user': user(4, OF_FILE),
  'EmptyDirVolumeSource.mode': {
    since: '1.37',
    type: 'int32',
    number: 3,
    text: 'The permission bits of the directory, from 0 to 01777. The default is 0777.',
    facts: POINTER,
  },
  'GRPCAction.mode': {
    since: '1.37',
    type: 'string',
    number: 3,
    text: 'Plaintext, which is the default, or TLS, which verifies no certificate.',
    facts: { ...POINTER, goType: 'GRPCProbeMode' },
  },
  'HTTPGetAction.protocol': {
    since: '1.37',
    type: 'string',
    number: 6,
    text: 'HTTP1, which is the default, or HTTP2 without TLS.',
    facts: { ...POINTER, goType: 'HTTPProtocol' },
  },
  'VolumeMount.bindMountOptions': {
    since: '1.37',
    type: '[]string',
    number: 8,
    text: 'Any of noexec, nodev and nosuid.',
    facts: { listType: 'set' },
  },
  'PodSpec.evictionResponders': {
    since: '1.37',
    type: '[]EvictionResponder',
    number: 44,
    text: 'The responders that act on a request to evict the pod.',
    facts: { patchStrategy: 'merge', patchMergeKey: 'name', listMapKeys: ['name'] },
  },
  'EvictionResponder.name': {
    since: '1.37',
    type: 'string!',
    number: 1,
    text: 'The name of the responder.',
  },
  'EvictionResponder.priority': {
    since: '1.37',
    type: 'int32',
    number: 2,
    text: 'Responders with a higher priority act first.',
    facts: POINTER,
  },
  'PodSpec.podNetwork': {
    since: '1.38',
    type: 'string',
    number: 45,
    text: 'Default, or Isolated for a pod that has only loopback.',
    facts: { ...POINTER, goType: 'PodNetwork' },
  },
  'Container.hostCgroupNamespace': hostCgroupNamespace(26),
  'EphemeralContainer.hostCgroupNamespace': hostCgroupNamespace('1.26'),
  'SecurityContext.cgroupOptions': {
    since: '1.38',
    type: 'CgroupOptions',
    number: 13,
    text: "How the container's cgroups are mounted.",
  },
  'CgroupOptions.mountMode': {
    since: '1.38',
    type: 'string',
    number: 1,
    text: 'ReadOnly or ReadWrite.',
    facts: POINTER,
  },
  'SeccompProfile.oci': {
    since: '1.38',
    type: 'SecurityProfileOCI',
    number: 3,
    text: 'A profile in an OCI registry.',
  },
  'SecurityProfileOCI.ref': {
    since: '1.38',
    type: 'string!',
    number: 1,
    text: 'The reference of the profile, with its digest.',
  },
  'SecurityProfileOCI.baseProfile': {
    since: '1.38',
    type: 'SecurityProfileOCIBase',
    number: 2,
    text: 'The profile with which it is merged.',
  },
  'SecurityProfileOCIBase.type': {
    since: '1.38',
    type: 'string!',
    number: 1,
    text: 'RuntimeDefault or Localhost.',
  },
  'SecurityProfileOCIBase.localhostProfile': {
    since: '1.38',
    type: 'string',
    number: 2,
    text: 'The file of a Localhost profile.',
    facts: POINTER,
  },
};
