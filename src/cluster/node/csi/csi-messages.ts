// The gRPC messages that a kubelet exchanges with storage drivers: csi.v1 and plug-in registration.
// Fields that we neither send nor read are left out.
import {
  protoBoolField,
  protoIntegerField,
  protoMessageCodec,
  protoMessageField,
  repeatedMessageField,
  protoStringField,
  stringMapField,
  repeatedStringField,
  type Message,
} from '../grpc/message-codec.ts';

const EMPTY = protoMessageCodec({});

export const GET_INFO = {
  path: '/pluginregistration.Registration/GetInfo',
  request: EMPTY,
  reply: protoMessageCodec({
    type: protoStringField(1),
    name: protoStringField(2),
    endpoint: protoStringField(3),
    supportedVersions: repeatedStringField(4),
  }),
};

export const NOTIFY_REGISTRATION_STATUS = {
  path: '/pluginregistration.Registration/NotifyRegistrationStatus',
  request: protoMessageCodec({ pluginRegistered: protoBoolField(1), error: protoStringField(2) }),
  reply: EMPTY,
};

const VOLUME_CAPABILITY = protoMessageCodec({
  block: protoMessageField(1, EMPTY),
  mount: protoMessageField(
    2,
    protoMessageCodec({
      fsType: protoStringField(1),
      mountFlags: repeatedStringField(2),
      volumeMountGroup: protoStringField(3),
    }),
  ),
  accessMode: protoMessageField(3, protoMessageCodec({ mode: protoIntegerField(1) })),
});
export type VolumeCapability = Message<typeof VOLUME_CAPABILITY>;

export const NODE_STAGE_VOLUME = {
  path: '/csi.v1.Node/NodeStageVolume',
  request: protoMessageCodec({
    volumeId: protoStringField(1),
    publishContext: stringMapField(2),
    stagingTargetPath: protoStringField(3),
    volumeCapability: protoMessageField(4, VOLUME_CAPABILITY),
    secrets: stringMapField(5),
    volumeContext: stringMapField(6),
  }),
  reply: EMPTY,
};

export const NODE_UNSTAGE_VOLUME = {
  path: '/csi.v1.Node/NodeUnstageVolume',
  request: protoMessageCodec({
    volumeId: protoStringField(1),
    stagingTargetPath: protoStringField(2),
  }),
  reply: EMPTY,
};

export const NODE_PUBLISH_VOLUME = {
  path: '/csi.v1.Node/NodePublishVolume',
  request: protoMessageCodec({
    volumeId: protoStringField(1),
    publishContext: stringMapField(2),
    stagingTargetPath: protoStringField(3),
    targetPath: protoStringField(4),
    volumeCapability: protoMessageField(5, VOLUME_CAPABILITY),
    readonly: protoBoolField(6),
    secrets: stringMapField(7),
    volumeContext: stringMapField(8),
  }),
  reply: EMPTY,
};

export const NODE_UNPUBLISH_VOLUME = {
  path: '/csi.v1.Node/NodeUnpublishVolume',
  request: protoMessageCodec({ volumeId: protoStringField(1), targetPath: protoStringField(2) }),
  reply: EMPTY,
};

export const NODE_EXPAND_VOLUME = {
  path: '/csi.v1.Node/NodeExpandVolume',
  request: protoMessageCodec({
    volumeId: protoStringField(1),
    volumePath: protoStringField(2),
    capacityRange: protoMessageField(3, protoMessageCodec({ requiredBytes: protoIntegerField(1) })),
    stagingTargetPath: protoStringField(4),
    volumeCapability: protoMessageField(5, VOLUME_CAPABILITY),
    secrets: stringMapField(6),
  }),
  reply: protoMessageCodec({ capacityBytes: protoIntegerField(1) }),
};

export const NODE_GET_INFO = {
  path: '/csi.v1.Node/NodeGetInfo',
  request: EMPTY,
  reply: protoMessageCodec({
    nodeId: protoStringField(1),
    maxVolumesPerNode: protoIntegerField(2),
    accessibleTopology: protoMessageField(3, protoMessageCodec({ segments: stringMapField(1) })),
  }),
};
export type NodeInfo = Message<(typeof NODE_GET_INFO)['reply']>;

export const NODE_GET_CAPABILITIES = {
  path: '/csi.v1.Node/NodeGetCapabilities',
  request: EMPTY,
  reply: protoMessageCodec({
    capabilities: repeatedMessageField(
      1,
      protoMessageCodec({
        rpc: protoMessageField(1, protoMessageCodec({ type: protoIntegerField(1) })),
      }),
    ),
  }),
};

/** CSI node service capabilities. */
export const CAPABILITY = {
  STAGE_UNSTAGE_VOLUME: 1,
  EXPAND_VOLUME: 3,
  SINGLE_NODE_MULTI_WRITER: 5,
  VOLUME_MOUNT_GROUP: 6,
} as const;
