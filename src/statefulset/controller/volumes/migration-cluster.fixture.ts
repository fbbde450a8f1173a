// What a migration needs of a cluster, with volumes that remember what was written.
import { expect } from 'vitest';
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../core/api/generated/types.ts';
import { isTerminating, nameOf, uidOf } from '../../../core/api/meta/object.ts';
import { persistentVolumeClaims, persistentVolumes, pods } from '../../../core/api/resources.ts';
import { namespace, type TestController } from '../testing/controller-test-kit.ts';

/** Distinguishes the test's own writes from those of the controller. */
export const OURS = { fieldManager: 'cluster' };

const mountOf = (pod: Pod, volume: string) =>
  pod.spec?.volumes?.find(({ name }) => name === volume)?.persistentVolumeClaim?.claimName ?? '';

/** Binds claims, deletes volumes that nobody needs, and runs pods. */
export class Cluster {
  /** By volume. */
  readonly contents = new Map<string, string>();
  /** What the member has written in its life: a letter each time that it starts. */
  written = '';
  /** What the next volumes have before anything is written. */
  oldFiles = '';
  /** The helper pod's step that never gets a node. */
  stuckStep = '';
  /** The PVC that the volume controller does not get to. */
  unboundClaim = '';
  readonly #kit: TestController;

  constructor(controller: TestController) {
    this.#kit = controller;
  }

  async turn(): Promise<void> {
    const { api, client } = this.#kit;
    for (const claim of api.list(persistentVolumeClaims, namespace)) {
      if (claim.status?.phase !== 'Bound' && nameOf(claim) !== this.unboundClaim)
        await this.#bind(claim);
    }
    for (const volume of api.list(persistentVolumes)) await this.#reclaim(volume);
    for (const pod of api.list(pods, namespace)) {
      if (isTerminating(pod)) {
        const place = { namespace, name: nameOf(pod) };
        await client.resource(pods).delete(place, { gracePeriodSeconds: 0 });
      } else if (pod.status?.phase === 'Pending') await this.#start(pod);
    }
    await this.#kit.pass(1100);
  }

  volumeOf(claim: string): string {
    const found = this.#kit.api.get(persistentVolumeClaims, { namespace, name: claim });
    return found?.status?.phase === 'Bound' ? (found.spec?.volumeName ?? '') : '';
  }

  async #bind(claim: PersistentVolumeClaim): Promise<void> {
    const { client, api } = this.#kit;
    const name = claim.spec?.volumeName ?? `volume-${this.contents.size}`;
    const claimRef = { namespace, name: nameOf(claim), uid: uidOf(claim) };
    const there = api.get(persistentVolumes, { name });
    if (there) {
      // As the volume controller: only what is kept for this claim.
      expect(there.spec?.claimRef).toMatchObject({ name: nameOf(claim) });
      expect(there.spec?.claimRef?.uid ?? uidOf(claim)).toBe(uidOf(claim));
      const spec = { ...there.spec, claimRef };
      await client.resource(persistentVolumes).update({ ...there, spec }, OURS);
    } else {
      this.contents.set(name, this.oldFiles);
      const spec = { persistentVolumeReclaimPolicy: 'Delete', claimRef };
      const volume = { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec };
      await client.resource(persistentVolumes).create(volume, OURS);
    }
    const claims = client.resource(persistentVolumeClaims);
    const spec = { ...claim.spec, volumeName: name };
    const named = await claims.update({ ...claim, spec }, OURS);
    await claims.updateStatus({ ...named, status: { phase: 'Bound' } }, OURS);
  }

  async #reclaim(volume: PersistentVolume): Promise<void> {
    const { claimRef, persistentVolumeReclaimPolicy: policy } = volume.spec ?? {};
    const { api, client } = this.#kit;
    const name = claimRef?.name ?? '';
    const claim = api.get(persistentVolumeClaims, { namespace, name });
    const isReleased = claimRef?.uid !== undefined && (!claim || uidOf(claim) !== claimRef.uid);
    if (!isReleased || policy !== 'Delete') return;
    this.contents.delete(nameOf(volume));
    const place = { name: nameOf(volume) };
    await client.resource(persistentVolumes).delete(place, { gracePeriodSeconds: 0 });
  }

  async #look(pod: Pod, volume: string): Promise<void> {
    const files = this.contents.get(volume);
    const terminated = { exitCode: files ? 1 : 0, message: files ? `ordinal-found:${files}` : '' };
    const own = { name: 'look', image: '', imageID: '', ready: false, restartCount: 0 };
    const status = { phase: 'Running', containerStatuses: [{ ...own, state: { terminated } }] };
    await this.#kit.client.resource(pods).updateStatus({ ...pod, status }, OURS);
  }

  async #start(pod: Pod): Promise<void> {
    if (nameOf(pod) !== 'web-0') {
      const [from, to] = ['old', 'new'].map((name) => this.volumeOf(mountOf(pod, name)));
      const [{ name, image } = { name: '' }] = pod.spec?.containers ?? [];
      if (name === this.stuckStep) return;
      if (name === 'look' && to && image !== 'absent') return await this.#look(pod, to);
      if (!from || image === 'absent' || (name !== 'check' && !to)) return;
      if (to) this.contents.set(to, this.contents.get(from) ?? '');
      const status = { phase: 'Succeeded' };
      await this.#kit.client.resource(pods).updateStatus({ ...pod, status }, OURS);
      return;
    }
    const volume = this.volumeOf(mountOf(pod, 'data'));
    if (!volume) return;
    expect(this.contents.get(volume), 'what the member finds').toBe(this.written);
    this.written += 'x';
    this.contents.set(volume, this.written);
    await this.#kit.ready('web-0');
  }
}
