// Keeps the `local` volumes of different nodes from writing to one folder of the machine. The
// kubelets of a cluster share it, because a kubelet may not read the volumes of other nodes.
import { realpath } from 'node:fs/promises';
import { resolve } from 'node:path';
import { matchesNodeSelector } from '../../../core/api/core/node/node-affinity.ts';
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import { nameOf, uidOf } from '../../../core/api/meta/object.ts';
import { nodes, persistentVolumes } from '../../../core/api/resources.ts';
import type { Client } from '../../../core/client/client.ts';
import { listAll } from '../../../core/client/list-all.ts';
import { OWNED_FOLDER, ownsFolder, precedingOwner } from '../plan/folder-owner.ts';
import { isHandWrittenAndWritable } from './claim.ts';
import { KeyedQueue } from './keyed-queue.ts';
import { mountedPath, type NodeMount } from './node-mounts.ts';
import { VolumeError } from './volume-error.ts';

interface Claimant {
  readonly volume: PersistentVolume;
  readonly node: string;
  /** The real path on the machine. */
  readonly folder: string;
}

export const realFolder = (path: string) => realpath(path).catch(() => resolve(path));

export class FolderOwners {
  readonly #client: Client;
  readonly #mountsOf: (node: string) => readonly NodeMount[] | undefined;
  readonly #queue = new KeyedQueue();

  constructor(client: Client, mountsOf: (node: string) => readonly NodeMount[] | undefined) {
    this.#client = client;
    this.#mountsOf = mountsOf;
  }

  /** Records that the folder has the volume's data. Throws VolumeError if it is another's. */
  acquire(claimant: Claimant): Promise<void> {
    const { volume, folder } = claimant;
    return this.#queue.take(folder, async () => {
      const owner = precedingOwner(volume, { rivals: await this.#rivalsOf(claimant), folder });
      if (owner) throw folderTaken(claimant, owner);
      if (ownsFolder(volume, folder)) return;
      const metadata = { uid: uidOf(volume), annotations: { [OWNED_FOLDER]: folder } };
      await this.#client
        .resource(persistentVolumes)
        .patch({ name: nameOf(volume) }, { type: 'merge', body: { metadata } });
    });
  }

  /** The volumes that have this folder on another node. On one node, Kubernetes shares it too. */
  async #rivalsOf({ volume, node, folder }: Claimant): Promise<PersistentVolume[]> {
    const { items: volumes } = await listAll(this.#client.resource(persistentVolumes), {});
    const { items: allNodes } = await listAll(this.#client.resource(nodes), {});
    const rivals: PersistentVolume[] = [];
    for (const other of volumes) {
      const { local, nodeAffinity: { required } = {} } = other.spec ?? {};
      if (!local || !required || !isHandWrittenAndWritable(other) || uidOf(other) === uidOf(volume))
        continue;
      const places = allNodes.filter((one) => matchesNodeSelector(required, one)).map(nameOf);
      if (places.includes(node)) continue;
      const paths = places
        .map((place) => mountedPath(local.path, this.#mountsOf(place)))
        .flatMap((mounted) => (mounted?.readOnly ? [] : (mounted?.hostPath ?? local.path)));
      if ((await Promise.all(paths.map(realFolder))).includes(folder)) rivals.push(other);
    }
    return rivals;
  }
}

const folderTaken = ({ volume, node, folder }: Claimant, owner: PersistentVolume) =>
  new VolumeError(
    `the PersistentVolume ${nameOf(volume)} on ${node} would overwrite the data of ${nameOf(owner)} on another node, because both are the same folder ${folder} of this machine. ` +
      `Give ${node} a folder of its own with extraMounts in the cluster's configuration file, or create the volume with another path`,
  );
