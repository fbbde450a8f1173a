// A small CSI driver for tests, whose volumes are directories. It implements the part of csi.v1
// that a node needs, and registers itself as the `node-driver-registrar` sidecar would.
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import {
  GET_INFO,
  NODE_EXPAND_VOLUME,
  NODE_GET_CAPABILITIES,
  NODE_GET_INFO,
  NODE_PUBLISH_VOLUME,
  NODE_STAGE_VOLUME,
  NODE_UNPUBLISH_VOLUME,
  NODE_UNSTAGE_VOLUME,
  NOTIFY_REGISTRATION_STATUS,
} from '../csi-messages.ts';
import { handler, serveGrpc, type Handler } from './grpc-server.ts';

export interface TestDriverOptions {
  readonly name: string;
  readonly nodeId: string;
  readonly topology?: Readonly<Record<string, string>>;
  /** Numbers as in CAPABILITY. */
  readonly capabilities: readonly number[];
  /**
   * The directory that contains the driver's volumes, each in a subdirectory named after its ID.
   */
  readonly volumes: string;
  /** The directory for the driver's socket. `endpoint` is the socket's path as the node sees it. */
  readonly socketDirectory: string;
  readonly endpoint: string;
  /** `plugins_registry`. */
  readonly registry: string;
  /** Translates a path from the kubelet into the driver's view. */
  readonly pathOf: (path: string) => string;
  /** Whether volumes are really mounted. Otherwise they appear as symlinks. */
  readonly mounts: boolean;
  /** Called for each call: `NodePublishVolume {…}`. */
  readonly onCall: (name: string, request: object) => void;
}

export interface TestDriver {
  /** Shuts down gracefully. */
  stop(): void;
}

export async function startTestDriver(options: TestDriverOptions): Promise<TestDriver> {
  const { name, registry, socketDirectory, endpoint } = options;
  const socket = join(socketDirectory, 'csi.sock');
  const registration = join(registry, `${name}-reg.sock`);
  for (const path of [socket, registration]) rmSync(path, { force: true });
  const closeDriver = await serveGrpc(socket, nodeHandlers(options));
  const closeRegistration = await serveGrpc(registration, [
    handler(GET_INFO, () => ({ type: 'CSIPlugin', name, endpoint, supportedVersions: ['1.0.0'] })),
    handler(NOTIFY_REGISTRATION_STATUS, (status) => {
      options.onCall('NotifyRegistrationStatus', status);
      return {};
    }),
  ]);
  return {
    stop() {
      closeRegistration();
      closeDriver();
      for (const path of [registration, socket]) rmSync(path, { force: true });
    },
  };
}

function nodeHandlers(options: TestDriverOptions): Handler[] {
  const { nodeId, topology, capabilities, volumes, pathOf, mounts, onCall } = options;
  const noted =
    <Request extends object, Reply>(method: string, handle: (given: Request) => Reply) =>
    (request: Request) => {
      onCall(method, request);
      return handle(request);
    };
  return [
    handler(NODE_GET_CAPABILITIES, () => ({
      capabilities: capabilities.map((type) => ({ rpc: { type } })),
    })),
    handler(NODE_GET_INFO, () => ({
      nodeId,
      maxVolumesPerNode: 7,
      ...(topology ? { accessibleTopology: { segments: topology } } : {}),
    })),
    handler(
      NODE_STAGE_VOLUME,
      noted('NodeStageVolume', () => ({})),
    ),
    handler(
      NODE_UNSTAGE_VOLUME,
      noted('NodeUnstageVolume', () => ({})),
    ),
    handler(
      NODE_EXPAND_VOLUME,
      noted('NodeExpandVolume', () => ({})),
    ),
    handler(
      NODE_PUBLISH_VOLUME,
      noted('NodePublishVolume', ({ volumeId = '', targetPath = '' }) => {
        const source = join(volumes, volumeId);
        mkdirSync(source, { recursive: true });
        publish(source, pathOf(targetPath), mounts);
        return {};
      }),
    ),
    handler(
      NODE_UNPUBLISH_VOLUME,
      noted('NodeUnpublishVolume', ({ targetPath = '' }) => {
        unpublish(pathOf(targetPath), mounts);
        return {};
      }),
    ),
  ];
}

function publish(source: string, target: string, mounts: boolean): void {
  if (isPublished(target, mounts)) return;
  if (!mounts) return symlinkSync(source, target);
  mkdirSync(target, { recursive: true });
  execFileSync('mount', ['--bind', source, target]);
}

function unpublish(target: string, mounts: boolean): void {
  if (!mounts) return rmSync(target, { force: true });
  if (!isPublished(target, mounts)) return;
  execFileSync('umount', [target]);
  rmdirSync(target);
}

function isPublished(target: string, mounts: boolean): boolean {
  try {
    execFileSync(mounts ? 'mountpoint' : 'test', [mounts ? '-q' : '-L', target]);
    return true;
  } catch {
    return false;
  }
}
