// The node plugin of the cloud disk driver, or of the two drivers of the profile `addons`:
// csi-node-plugin DIR NODE [addons]. It bind-mounts disks for the kubelet, which applies fsGroup
// itself, and reports how full they are.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, rmdirSync, statfsSync } from 'node:fs';
import {
  GET_INFO,
  NODE_GET_CAPABILITIES,
  NODE_GET_INFO,
  NODE_PUBLISH_VOLUME,
  NODE_UNPUBLISH_VOLUME,
  NOTIFY_REGISTRATION_STATUS,
} from '../../../src/cluster/node/csi/csi-messages.ts';
import { handler, serveGrpc } from '../../../src/cluster/node/csi/testing/grpc-server.ts';
import {
  protoIntegerField,
  protoMessageCodec,
  repeatedMessageField,
  protoStringField,
} from '../../../src/cluster/node/grpc/message-codec.ts';
import { CLOUD_DRIVER, Disks, EXCLUSIVE_DRIVER, ONE_MODE_DRIVER } from './disks.ts';

const [directory = '', nodeId = '', which] = process.argv.slice(2);
const disks = new Disks(directory);

const GET_VOLUME_STATS_CAPABILITY = 2;
const UNIT = { bytes: 1, inodes: 2 };
const usage = {
  available: protoIntegerField(1),
  total: protoIntegerField(2),
  used: protoIntegerField(3),
  unit: protoIntegerField(4),
};
const NODE_GET_VOLUME_STATS = {
  path: '/csi.v1.Node/NodeGetVolumeStats',
  request: protoMessageCodec({ volumeId: protoStringField(1), volumePath: protoStringField(2) }),
  reply: protoMessageCodec({ usage: repeatedMessageField(1, protoMessageCodec(usage)) }),
};

const isMounted = (path: string) => spawnSync('mountpoint', ['-q', path]).status === 0;

function usageOf(path: string) {
  const { bsize, blocks, bfree, bavail, files, ffree } = statfsSync(path);
  const used = (blocks - bfree) * bsize;
  return [
    { unit: UNIT.bytes, total: blocks * bsize, available: bavail * bsize, used },
    { unit: UNIT.inodes, total: files, available: ffree, used: files - ffree },
  ];
}

/** Why the driver refuses one more mount. `modes` has `ro` or `rw` for each existing one. */
function refusalOf(driver: string, modes: readonly string[], mode: string): string | undefined {
  if (driver === EXCLUSIVE_DRIVER && modes.length > 0) return 'device already mounted';
  if (driver === ONE_MODE_DRIVER && modes.some((other) => other !== mode))
    return "can't mount, would change RO state";
  return undefined;
}

async function serveDriver(name: string): Promise<void> {
  const mounts = new Map<string, { volumeId: string; mode: string }>();
  const endpoint = `/run/${name}.sock`;
  await serveGrpc(endpoint, [
    handler(NODE_GET_INFO, () => ({ nodeId })),
    handler(NODE_GET_CAPABILITIES, () => ({
      capabilities: [{ rpc: { type: GET_VOLUME_STATS_CAPABILITY } }],
    })),
    handler(NODE_GET_VOLUME_STATS, ({ volumePath = '' }) => ({ usage: usageOf(volumePath) })),
    handler(NODE_PUBLISH_VOLUME, ({ volumeId = '', targetPath = '', readonly }) => {
      if (isMounted(targetPath)) return {};
      const mode = readonly ? 'ro' : 'rw';
      const modes = [...mounts.values()].flatMap((mount) =>
        mount.volumeId === volumeId ? mount.mode : [],
      );
      const refusal = refusalOf(name, modes, mode);
      if (refusal) throw new Error(refusal);
      mkdirSync(targetPath, { recursive: true });
      const options = readonly ? 'bind,ro' : 'bind';
      execFileSync('mount', ['-o', options, disks.mountPath(volumeId), targetPath]);
      mounts.set(targetPath, { volumeId, mode });
      return {};
    }),
    handler(NODE_UNPUBLISH_VOLUME, ({ targetPath = '' }) => {
      if (!isMounted(targetPath)) return {};
      execFileSync('umount', [targetPath]);
      mounts.delete(targetPath);
      rmdirSync(targetPath);
      return {};
    }),
  ]);

  const registry = '/var/lib/kubelet/plugins_registry';
  mkdirSync(registry, { recursive: true });
  await serveGrpc(`${registry}/${name}-reg.sock`, [
    handler(GET_INFO, () => ({ type: 'CSIPlugin', name, endpoint, supportedVersions: ['1.0.0'] })),
    handler(NOTIFY_REGISTRATION_STATUS, () => ({})),
  ]);
}

for (const name of which === 'addons' ? [EXCLUSIVE_DRIVER, ONE_MODE_DRIVER] : [CLOUD_DRIVER])
  await serveDriver(name);
