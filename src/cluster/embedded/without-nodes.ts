// The options of a control plane that has no nodes and keeps its certificates in memory.
import { NODE_MONITOR_PERIODS } from '../controllers/nodelifecycle/nodelifecycle-controller.ts';
import { noVolumeBackend } from '../controllers/persistentvolume/volume-backend.ts';
import type { EmbeddedOptions } from './embedded-options.ts';

export function nodelessOptions() {
  const files = new Map<string, string>();
  return {
    certificateFiles: {
      read: (name) => Promise.resolve(files.get(name)),
      write: async (name, text) => void files.set(name, text),
    },
    hostNames: [],
    podListen: undefined,
    nodes: [],
    dns: { listeners: [], forwarder: undefined, podAddress: '127.0.0.1' },
    // This path appears in PersistentVolumes, but without nodes nothing is written there.
    volumesDirectory: '/var/lib/ordinal/volumes',
    volumeBackend: noVolumeBackend,
    nodeMonitor: NODE_MONITOR_PERIODS,
  } satisfies Partial<EmbeddedOptions>;
}
