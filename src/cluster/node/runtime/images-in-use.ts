// Which images the containers of a machine need: those of all nodes, whether a server runs or not,
// and also of containers that have ended, because they can be started again.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { systemErrorCode } from '../../../core/base/errors.ts';
import { readRecord } from './disk-record.ts';
import {
  containerDirectory,
  podDirectory,
  type ContainerRecord,
  type PodRecord,
} from './records.ts';

/** A container of a pod. */
export interface ImageUser {
  /** `default/web-0`. */
  readonly pod: string;
  /** What it asks for, as the pod has it. */
  readonly image: string;
}

/**
 * By image id, who uses it; images that are volumes by the short names of their layers
 * (`l/1a2b3c4d`). `runtimeDirectory` has a directory for each node.
 */
export function imagesInUse(runtimeDirectory: string): Map<string, ImageUser[]> {
  const users = new Map<string, ImageUser[]>();
  for (const node of namesIn(runtimeDirectory)) {
    const stateDir = join(runtimeDirectory, node);
    for (const id of namesIn(join(stateDir, 'c'))) {
      const file = join(containerDirectory(stateDir, id), 'container.json');
      const container = readRecord<ContainerRecord>(file);
      if (container === undefined) continue;
      const { imageId, image, mounts } = container.config;
      const layers = mounts.flatMap((mount) => mount.layers ?? []).flatMap(shortName);
      for (const key of new Set([...(imageId === undefined ? [] : [imageId]), ...layers])) {
        const user = { pod: podName(stateDir, container.sandboxId), image };
        users.set(key, [...(users.get(key) ?? []), user]);
      }
    }
  }
  return users;
}

/** A part of a layer may be mounted. */
function shortName(path: string): string[] {
  return /\/(l\/[0-9a-f]+)(?=\/|$)/.exec(path)?.slice(1) ?? [];
}

function podName(stateDir: string, id: string): string {
  const pod = readRecord<PodRecord>(join(podDirectory(stateDir, id), 'pod.json'));
  return pod ? `${pod.config.namespace}/${pod.config.name}` : id;
}

function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch (error) {
    // Files lie beside the nodes' directories, and containers are removed while we look.
    if (['ENOENT', 'ENOTDIR'].includes(systemErrorCode(error) ?? '')) return [];
    throw error;
  }
}
