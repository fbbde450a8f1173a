// The gRPC messages that a kubelet exchanges with storage drivers: csi.v1 and plug-in registration.
// Fields that we neither send nor read are left out.
import {
  flag,
  integer,
  message,
  part,
  parts,
  text,
  textMap,
  texts,
  type Message,
} from '../grpc/message-codec.ts';

const EMPTY = message({});

export const GET_INFO = {
  path: '/pluginregistration.Registration/GetInfo',
  request: EMPTY,
  reply: message({ type: text(1), name: text(2), endpoint: text(3), supportedVersions: texts(4) }),
};

export const NOTIFY_REGISTRATION_STATUS = {
  path: '/pluginregistration.Registration/NotifyRegistrationStatus',
  request: message({ pluginRegistered: flag(1), error: text(2) }),
  reply: EMPTY,
};

const VOLUME_CAPABILITY = message({
  block: part(1, EMPTY),
  mount: part(2, message({ fsType: text(1), mountFlags: texts(2), volumeMountGroup: text(3) })),
  accessMode: part(3, message({ mode: integer(1) })),
});
export type VolumeCapability = Message<typeof VOLUME_CAPABILITY>;

export const NODE_STAGE_VOLUME = {
  path: '/csi.v1.Node/NodeStageVolume',
  request: message({
    volumeId: text(1),
    publishContext: textMap(2),
    stagingTargetPath: text(3),
    volumeCapability: part(4, VOLUME_CAPABILITY),
    secrets: textMap(5),
    volumeContext: textMap(6),
  }),
  reply: EMPTY,
};

export const NODE_UNSTAGE_VOLUME = {
  path: '/csi.v1.Node/NodeUnstageVolume',
  request: message({ volumeId: text(1), stagingTargetPath: text(2) }),
  reply: EMPTY,
};

export const NODE_PUBLISH_VOLUME = {
  path: '/csi.v1.Node/NodePublishVolume',
  request: message({
    volumeId: text(1),
    publishContext: textMap(2),
    stagingTargetPath: text(3),
    targetPath: text(4),
    volumeCapability: part(5, VOLUME_CAPABILITY),
    readonly: flag(6),
    secrets: textMap(7),
    volumeContext: textMap(8),
  }),
  reply: EMPTY,
};

export const NODE_UNPUBLISH_VOLUME = {
  path: '/csi.v1.Node/NodeUnpublishVolume',
  request: message({ volumeId: text(1), targetPath: text(2) }),
  reply: EMPTY,
};

export const NODE_EXPAND_VOLUME = {
  path: '/csi.v1.Node/NodeExpandVolume',
  request: message({
    volumeId: text(1),
    volumePath: text(2),
    capacityRange: part(3, message({ requiredBytes: integer(1) })),
    stagingTargetPath: text(4),
    volumeCapability: part(5, VOLUME_CAPABILITY),
    secrets: textMap(6),
  }),
  reply: message({ capacityBytes: integer(1) }),
};

export const NODE_GET_INFO = {
  path: '/csi.v1.Node/NodeGetInfo',
  request: EMPTY,
  reply: message({
    nodeId: text(1),
    maxVolumesPerNode: integer(2),
    accessibleTopology: part(3, message({ segments: textMap(1) })),
  }),
};
export type NodeInfo = Message<(typeof NODE_GET_INFO)['reply']>;

export const NODE_GET_CAPABILITIES = {
  path: '/csi.v1.Node/NodeGetCapabilities',
  request: EMPTY,
  reply: message({
    capabilities: parts(1, message({ rpc: part(1, message({ type: integer(1) })) })),
  }),
};

/** CSI node service capabilities. */
export const CAPABILITY = {
  STAGE_UNSTAGE_VOLUME: 1,
  EXPAND_VOLUME: 3,
  SINGLE_NODE_MULTI_WRITER: 5,
  VOLUME_MOUNT_GROUP: 6,
} as const;
