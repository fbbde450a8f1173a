// A random application, the GitOps tool that owns it, and what its containers see of their volumes.
// It uses nothing of src/tools/backup.
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { PersistentVolumeClaim, Pod } from '../../../src/core/api/generated/types.ts';
import { isTerminating, nameOf, namespaceOf, uidOf } from '../../../src/core/api/meta/object.ts';
import {
  ignoring,
  isConflict,
  isInvalid,
  isNotFound,
} from '../../../src/core/api/meta/status-error.ts';
import { LOCAL_PROVISIONER } from '../../../src/core/api/storage/volume-disk.ts';
import type { Address, Site } from './site.ts';
import { Violated, type Stage, Dice } from './stage.ts';
import { describeVolume } from './volume-files.ts';

export const NAMESPACE = 'default';
export type Action = 'apply' | 'recreate' | 'scale' | 'prune' | 'switch leader';

export const claimNamesOf = ({ spec }: Pod) =>
  (spec?.volumes ?? []).flatMap(
    ({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [],
  );
const isOfApplication = (pod: Pod) =>
  namespaceOf(pod) === NAMESPACE && !nameOf(pod).startsWith('ordinal-');
export const addressOf = (kind: string, name: string) => ({
  apiVersion: 'v1',
  kind,
  metadata: { namespace: NAMESPACE, name },
});
/** It has its first volume at /data. */
const containerOf = (image: string, volumes: readonly string[]) => ({
  name: 'main',
  image,
  volumeMounts: volumes.map((name, index) => ({ name, mountPath: index ? `/${name}` : '/data' })),
});
export const contentsOf = (directory: string) => describeVolume(directory).join('\n');

export class OwnedApplication {
  /** As in Git. */
  readonly manifests: (Address & { spec: object })[] = [];
  readonly claims: string[] = [];
  /** What the commands name. */
  readonly subject: string;
  /** By the name of a PVC: what the good backup has. */
  readonly backedUp = new Map<string, string>();
  /** By directory: the history that its member has last followed. */
  readonly terms = new Map<string, number>();
  violation: Violated | undefined;
  readonly #stage: Stage;
  readonly #site: Site;
  /** By directory: what the application itself has left there. */
  readonly #ownData = new Map<string, string>();
  /** By the UID of a running pod. */
  readonly #mounts = new Map<string, string[]>();
  #leader: string | undefined;
  #term = 0;

  /** With `members`, it is one set of that size. */
  constructor(stage: Stage, site: Site, members?: number) {
    this.#stage = stage;
    this.#site = site;
    const kinds = members
      ? ['set']
      : stage.pick([['set'], ['set'], ['deployment'], ['set', 'deployment']]);
    const storageClassName = stage.pick(['local', 'immediate']);
    const claimSpec = {
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Gi' } },
      storageClassName,
    };
    const words = kinds.map((kind) =>
      kind === 'set' ? this.#addSet(claimSpec, members) : this.#addDeployment(claimSpec),
    );
    this.subject = words.length > 1 || stage.oneIn(4) ? `namespace/${NAMESPACE}` : words[0]!;
    site.onStart = (pod) => this.#start(pod);
    site.onStop = (pod) => this.#stop(pod);
  }

  #addSet(spec: object, members: number | undefined): string {
    const { pick } = this.#stage;
    const [apiVersion, kind] = pick([
      ['apps/v1', 'StatefulSet'],
      ['apps.ordinal.dev/v1alpha1', 'OrdinalSet'],
    ] as const);
    const [replicas, templates] = members
      ? [members, ['data']]
      : [pick([1, 2, 3]), pick([['data'], ['data'], ['data', 'log']])];
    const labels = { app: 'db' };
    this.manifests.push({
      apiVersion,
      kind,
      metadata: { namespace: NAMESPACE, name: 'db' },
      spec: {
        replicas,
        selector: { matchLabels: labels },
        podManagementPolicy: pick(['OrderedReady', 'Parallel']),
        persistentVolumeClaimRetentionPolicy: { whenDeleted: pick(['Retain', 'Retain', 'Delete']) },
        template: { metadata: { labels }, spec: { containers: [containerOf('db', templates)] } },
        volumeClaimTemplates: templates.map((name) => ({ metadata: { name }, spec })),
      },
    });
    for (let ordinal = 0; ordinal < replicas; ordinal++) {
      this.claims.push(...templates.map((name) => `${name}-db-${ordinal}`));
    }
    return `${kind.toLowerCase()}/db`;
  }

  #addDeployment(spec: object): string {
    const { pick } = this.#stage;
    const labels = { app: 'web' };
    const names = pick([['files'], ['files', 'uploads']]);
    const volumes = names.map((name) => ({ name, persistentVolumeClaim: { claimName: name } }));
    this.claims.push(...names);
    this.manifests.push(
      ...names.map((name) => ({ ...addressOf('PersistentVolumeClaim', name), spec })),
      {
        ...addressOf('Deployment', 'web'),
        apiVersion: 'apps/v1',
        spec: {
          replicas: pick([1, 1, 2]),
          selector: { matchLabels: labels },
          template: {
            metadata: { labels },
            spec: { containers: [containerOf('web', names)], volumes },
          },
        },
      },
    );
    return 'deploy/web';
  }

  async install(): Promise<void> {
    const metadata = { name: 'immediate' };
    await this.#site.create({
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata,
      provisioner: LOCAL_PROVISIONER,
    });
    await this.heal();
    // An earlier installation has left these.
    for (const storageClassName of ['local', 'immediate']) {
      const claimRef = { namespace: NAMESPACE, name: this.claims[0], uid: 'earlier' };
      const directory = await this.#site.addVolume(`earlier-${storageClassName}`, {
        storageClassName,
        claimRef,
      });
      writeFileSync(join(directory, 'table'), `of an earlier PVC in ${storageClassName}`);
    }
  }

  /** The owner applies everything until all pods run. */
  async heal(): Promise<void> {
    const { time } = this.#stage;
    const wanted = this.manifests
      .map(({ spec }) => (spec as { replicas?: number }).replicas ?? 0)
      .reduce((a, b) => a + b);
    const runs = (pod: Pod) =>
      isOfApplication(pod) && !isTerminating(pod) && pod.status?.phase === 'Running';
    for (let round = 0; round < 20; round++) {
      await this.act('apply');
      await time.pass(3000);
      if (this.#site.pods.filter(runs).length === wanted) return;
    }
    const stuck = this.#site.pods.filter((pod) => !runs(pod)).map(nameOf);
    throw new Violated('applicationRuns', `not all pods run; see ${stuck.join(', ')}`);
  }

  async act(action: Action, { pick } = new Dice(0)): Promise<void> {
    const { trace } = this.#stage;
    const site = this.#site;
    const workload = pick(this.manifests.filter(({ kind }) => kind !== 'PersistentVolumeClaim'));
    const isRace = (error: unknown) => isConflict(error) || isNotFound(error) || isInvalid(error);
    if (action === 'prune') {
      const object = pick([workload, addressOf('PersistentVolumeClaim', pick(this.claims))]);
      return await this.prune(object);
    }
    trace.push(`  > ${action}`);
    if (action === 'switch leader') return await this.#elect(this.#leader);
    if (action === 'scale')
      return await site
        .patch(workload, { spec: { replicas: 0 } })
        .catch(ignoring(isRace))
        .then(() => site.apply(workload));
    for (const object of this.manifests) {
      if (action === 'apply' || !(await site.get(object)))
        await site.apply(object).catch(ignoring(isRace));
    }
  }

  /** The owner asks for the loss of a PVC, or of those that a set deletes with itself. */
  async prune(object: Address): Promise<void> {
    const { trace, ledger } = this.#stage;
    trace.push(`  > prune ${nameOf(object)}`);
    const deletesClaims = JSON.stringify(object).includes('"whenDeleted":"Delete"');
    for (const [name, directory] of await this.directories()) {
      if (name === nameOf(object) || (deletesClaims && name.includes('-db-')))
        ledger.declareLoss((volume) => volume === directory);
    }
    await this.#site.delete(object);
  }

  /** Deletes the workloads, or only their pods, with all PVCs. */
  async lose({ keepsWorkloads }: { keepsWorkloads: boolean }): Promise<void> {
    const site = this.#site;
    await this.#stage.checkLedger();
    if (!keepsWorkloads) for (const object of this.manifests) await site.delete(object);
    for (const name of this.claims) await site.delete(addressOf('PersistentVolumeClaim', name));
    for (const pod of site.pods) await site.delete(pod);
    await this.#stage.time.pass(5000);
  }

  /** The directory of each PVC that exists and has a volume. */
  async directories(): Promise<Map<string, string>> {
    const found = new Map<string, string>();
    for (const name of this.claims) {
      const claim: PersistentVolumeClaim | undefined = await this.#site.get(
        addressOf('PersistentVolumeClaim', name),
      );
      if (claim?.spec?.volumeName && !isTerminating(claim))
        found.set(name, await this.#site.directoryOf(NAMESPACE, name));
    }
    return found;
  }

  /** The application changes its own files. */
  async write(change: (directory: string) => void): Promise<void> {
    await this.#stage.checkLedger();
    for (const directory of (await this.directories()).values()) {
      change(directory);
      this.#ownData.set(directory, contentsOf(directory));
    }
    await this.#stage.ledger.record();
  }

  /** Nothing may unpack into a volume while a container has it. */
  checkScript(script: string, directory: string): void {
    if (!script.includes('tar --extract') || ![...this.#mounts.values()].flat().includes(directory))
      return;
    this.violation ??= new Violated(
      'startsOnCompleteData',
      'a volume was written while a container had it',
    );
  }

  async #start(pod: Pod): Promise<void> {
    if (!isOfApplication(pod) || this.#mounts.has(uidOf(pod))) return;
    const directories: string[] = [];
    for (const name of claimNamesOf(pod)) {
      const claim = await this.#site.get(addressOf('PersistentVolumeClaim', name));
      const directory = await this.#site.directoryOf(NAMESPACE, name);
      const seen = contentsOf(directory);
      const isOfRestore = 'ordinal.dev/restored-from' in (claim?.metadata.annotations ?? {});
      const own = this.#ownData.get(directory) ?? (isOfRestore ? undefined : '');
      if (seen !== own && seen !== this.backedUp.get(name)) {
        const files = readdirSync(directory).join(', ');
        this.violation ??= new Violated(
          'startsOnCompleteData',
          `${nameOf(pod)} started on PVC ${name}, with the files [${files}], before it was complete`,
        );
      }
      // Like a database, it initializes an empty volume.
      if (seen === '') writeFileSync(join(directory, 'initialized'), uidOf(pod));
      this.#ownData.set(directory, contentsOf(directory));
      directories.push(directory);
    }
    this.#mounts.set(uidOf(pod), directories);
    if (pod.metadata.labels?.['app'] !== 'db') return;
    for (const directory of directories) this.terms.set(directory, this.#term);
    if (this.#leader === undefined) this.#stage.time.clock.schedule(500, () => void this.#elect());
  }

  #stop(pod: Pod): void {
    this.#mounts.delete(uidOf(pod));
    if (this.#leader === uidOf(pod)) void this.#elect(uidOf(pod));
  }

  /** Each new leader begins a history, which the running members follow at once. */
  async #elect(former?: string): Promise<void> {
    if (this.#leader !== former) return;
    const members = this.#site.pods.filter(
      (pod) => pod.metadata.labels?.['app'] === 'db' && this.#mounts.has(uidOf(pod)),
    );
    const next = members.find((pod) => uidOf(pod) !== former && !isTerminating(pod));
    if (!next && this.#mounts.has(former ?? '')) return;
    this.#leader = next && uidOf(next);
    if (!next) return;
    this.#term++;
    for (const pod of members)
      for (const directory of this.#mounts.get(uidOf(pod)) ?? [])
        this.terms.set(directory, this.#term);
    for (const pod of members) {
      const labels = { role: pod === next ? 'primary' : 'replica' };
      await this.#site.patch(pod, { metadata: { labels } }).catch(ignoring(isNotFound));
    }
  }
}
