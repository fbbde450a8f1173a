// A small set whose members sleep and have a volume, written as the namespace's profile requires.
import { randomUUID } from 'node:crypto';
import { findCondition, ordinalSets, type Pod } from 'ordinalset';
import { expect } from 'vitest';
import { hardening, placement } from './profiles.ts';
import { isRunning, type TestNamespace } from './test-namespace.ts';

export interface SetOptions {
  /** Fields of the set's spec, of its pods' spec and of its container `main`. */
  readonly spec?: object;
  readonly pod?: object;
  readonly container?: object;
  readonly moreContainers?: readonly object[];
  /** The value of `$VERSION` in the members. */
  readonly version?: string;
  /** Fields of the spec of each claim template, by name. Each is mounted at `/NAME`. */
  readonly claims?: Readonly<Record<string, object>>;
  readonly labels?: Readonly<Record<string, string>>;
  readonly kind?: 'OrdinalSet' | 'StatefulSet';
}

/** The characters `&`, `<` and `>` are here on purpose: the API server escapes them in JSON. */
export const SLEEP = 'trap exit TERM; sleep 86400 </dev/null >/dev/null & wait';

const WRITES_LOG = 'dd if=/dev/zero of=/data/log bs=1M count=4 && sync /data/log || exit 1';

/** A container that crashes at its next start after `TAKE_ALL_SPACE`. */
export const NEEDS_SPACE = {
  command: ['sh', '-c', `${WRITES_LOG}; touch /tmp/up; ${SLEEP}`],
  readinessProbe: { exec: { command: ['test', '-e', '/tmp/up'] }, periodSeconds: 2 },
};
export const TAKE_ALL_SPACE =
  'rm /data/log; cat /dev/zero >/data/ballast || true; sync /data/ballast || true';

export const NEVER_READY = { readinessProbe: { tcpSocket: { port: 1 } } };
export const sized = (storage: string) => ({ resources: { requests: { storage } } });
export const withMemory = (memory: string) => ({
  resources: { requests: { cpu: '5m', memory: '16Mi' }, limits: { cpu: '1', memory } },
});

export class TestSet {
  readonly namespace: TestNamespace;
  readonly name: string;
  #options: SetOptions = {};
  #generation = 0;
  /** What was last written to each member's volume. */
  #data = new Map<number, string>();

  constructor(namespace: TestNamespace, name = 'db') {
    this.namespace = namespace;
    this.name = name;
  }

  /** Applies the set, waits for its members, and writes different data to each one's volume. */
  async start(replicas: number, options: SetOptions = {}): Promise<this> {
    const ordinals = Array.from({ length: replicas }, (_, ordinal) => ordinal);
    await this.apply({ ...options, spec: { replicas, ...options.spec } });
    await this.running(ordinals);
    await this.writeData(ordinals);
    return this;
  }

  /** The same set where it was restored or moved to; it is expected to have the present data. */
  copyIn(namespace: TestNamespace): TestSet {
    const copy = new TestSet(namespace, this.name);
    copy.#data = new Map(this.#data);
    return copy;
  }

  /** Changes the last manifest, without applying it. Fields of `spec` are replaced one by one. */
  edit(changes: SetOptions) {
    const spec = { ...this.#options.spec, ...changes.spec };
    this.#options = { ...this.#options, ...changes, spec };
    return manifestOf(this.namespace, this.name, this.#options);
  }

  /** Applies the last manifest with these changes. */
  async apply(changes: SetOptions): Promise<void> {
    const manifest = this.edit(changes);
    await this.namespace.apply([manifest]);
    if (manifest.kind !== 'OrdinalSet') return;
    const name = { namespace: this.namespace.name, name: this.name };
    const applied = await this.namespace.client.resource(ordinalSets).get(name);
    this.#generation = applied.metadata.generation ?? 0;
  }

  /** `oset/db` or `sts/db`. */
  get word(): string {
    const { kind = this.namespace.setKind } = this.#options;
    return `${kind === 'OrdinalSet' ? 'oset' : 'sts'}/${this.name}`;
  }

  podName(ordinal: number): string {
    return `${this.name}-${ordinal}`;
  }

  pod(ordinal: number): Pod | undefined {
    return this.namespace.pod(this.podName(ordinal));
  }

  shell(ordinal: number, script: string): Promise<string> {
    return this.namespace.shell(this.podName(ordinal), script);
  }

  /** Changes when a member's pod is replaced or its container restarts. */
  identities(ordinals: readonly number[]): string[] {
    return ordinals.map((ordinal) => {
      const { metadata, status } = this.pod(ordinal) ?? {};
      const main = status?.containerStatuses?.find(({ name }) => name === 'main');
      if (!main || metadata?.deletionTimestamp) throw new Error(`${this.podName(ordinal)} is down`);
      return `${metadata?.uid} ${main.containerID} ${main.restartCount}`;
    });
  }

  /** The members that have begun to terminate so far, in that order. */
  get stops(): string[] {
    return this.namespace.stops.map(({ pod }) => pod).filter((pod) => this.#isMember(pod));
  }

  /** Waits until the set has exactly these pods, all ready. */
  async running(ordinals: readonly number[]): Promise<void> {
    const names = ordinals.map((ordinal) => this.podName(ordinal));
    await this.namespace.until(`exactly ${names.join(', ')} are ready`, () => {
      const present = this.namespace.podNames().filter((pod) => this.#isMember(pod));
      const isExact = present.join() === names.join();
      return isExact && ordinals.every((ordinal) => isRunning(this.pod(ordinal)));
    });
  }

  /** Waits until the condition `Progressing` has this reason for the last applied spec. */
  async progress(reason: string): Promise<void> {
    await this.namespace.until(`${this.name} reports ${reason}`, () =>
      this.reports('Progressing', reason),
    );
  }

  /** True if the condition has this reason for the last applied spec. */
  reports(condition: string, reason: string): boolean {
    const status = this.namespace.set(this.name)?.status;
    const isCurrent = (status?.observedGeneration ?? 0) >= this.#generation;
    return isCurrent && findCondition(status?.conditions, condition)?.reason === reason;
  }

  /** Waits for the end of an update, and checks that these members have their data. */
  async settled(ordinals: readonly number[]): Promise<void> {
    if (this.word.startsWith('oset')) await this.progress('Complete');
    else await this.namespace.kubectl('rollout', 'status', this.word, '--timeout=180s');
    await this.running(ordinals);
    await this.expectData(ordinals);
  }

  async writeData(ordinals: readonly number[]): Promise<void> {
    for (const ordinal of ordinals) {
      const write = `mkdir -p /data/files; cd /data/files; echo ${randomUUID()} >id
        head -c 300000 /dev/urandom >rows; ln -sf rows link; sync id rows`;
      this.#data.set(ordinal, await this.shell(ordinal, `${write}; ${FINGERPRINT}`));
    }
  }

  async expectData(ordinals: readonly number[]): Promise<void> {
    for (const ordinal of ordinals) {
      const found = await this.shell(ordinal, FINGERPRINT);
      expect(found, `the data of ${this.podName(ordinal)}`).toBe(this.#data.get(ordinal));
    }
  }

  /** The members to which data has been written. */
  get written(): number[] {
    return [...this.#data.keys()];
  }

  versions(ordinals: readonly number[]): Promise<string[]> {
    return Promise.all(ordinals.map((ordinal) => this.shell(ordinal, 'echo $VERSION')));
  }

  #isMember(pod: string): boolean {
    return new RegExp(`^${this.name}-\\d+$`).test(pod);
  }
}

/** Contents, owner and link target. It fails unless the member can still write its files. */
const FINGERPRINT =
  'cd /data/files; : >>rows; cat id; md5sum rows; stat -c %u id rows; readlink link';

export function manifestOf(
  { cluster, profile, setKind }: TestNamespace,
  name: string,
  options: SetOptions,
) {
  const { kind = setKind, version = '1', claims = { data: {} } } = options;
  const matchLabels = { app: name };
  const secure = hardening(profile);
  const base = { image: cluster.shellImage, command: ['sh', '-c', SLEEP], ...withMemory('64Mi') };
  const main = {
    name: 'main',
    env: [{ name: 'VERSION', value: version }],
    volumeMounts: Object.keys(claims).map((claim) => ({ name: claim, mountPath: `/${claim}` })),
    ...options.container,
  };
  const containers = [main, ...(options.moreContainers ?? [])].map((container) => ({
    ...base,
    ...secure.container,
    ...container,
  }));
  const pod = { ...placement(profile, matchLabels), ...secure.pod, containers, ...options.pod };
  return {
    apiVersion: kind === 'OrdinalSet' ? 'apps.ordinal.dev/v1alpha1' : 'apps/v1',
    kind,
    metadata: { name },
    spec: {
      serviceName: name,
      podManagementPolicy: 'Parallel',
      selector: { matchLabels },
      template: {
        metadata: { labels: { ...matchLabels, ...options.labels } },
        spec: { terminationGracePeriodSeconds: 2, ...pod },
      },
      volumeClaimTemplates: Object.entries(claims).map(([claim, spec]) => ({
        metadata: { name: claim },
        spec: { accessModes: ['ReadWriteOnce'], ...sized('32Mi'), ...spec },
      })),
      ...options.spec,
    },
  };
}

export function headlessService(name: string, app = name) {
  const spec = { clusterIP: 'None', selector: { app } };
  return { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec };
}
