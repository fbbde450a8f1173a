// One row of the table: a set with one member of a stock database, and its PVC at some path.
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ignoring, isNotFound, ordinalSets, pods, statefulSets } from 'ordinalset';
import type { AnySet } from '../../src/core/api/ordinal/any-set.ts';
import { hardening, type Profile } from '../scenarios/profiles.ts';
import type { Stage } from '../scenarios/scenario.ts';
import { isRunning, type TestNamespace } from '../scenarios/test-namespace.ts';
import { headlessService, manifestOf, sized } from '../scenarios/test-set.ts';
import { MEMBER, type StockDatabase } from './stock-databases.ts';

export type SetKind = TestNamespace['setKind'];

export interface Row {
  readonly database: StockDatabase;
  readonly layout: string;
  /** Absent if no container mounts the claim template. */
  readonly mountPath?: string;
  readonly kind: SetKind;
  readonly profile: Profile;
}

/** What a command or an action of the dashboard has done. */
export interface Outcome {
  readonly succeeded: boolean;
  /** Absent for an action of the dashboard. */
  readonly exitCode?: number | null;
  /** All that the user gets to read. */
  readonly text: string;
}

export interface Edit {
  readonly spec?: object;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly command?: readonly string[];
  readonly args?: readonly string[];
  readonly graceSeconds?: number;
  readonly env?: Readonly<Record<string, string>>;
}

/** The user of all test images. */
const USER = { runAsUser: 999, runAsGroup: 999, fsGroup: 999 };

export const newWord = () => `w${randomBytes(4).toString('hex')}`;

export class StockSet {
  readonly row: Row;
  readonly stage: Stage;
  readonly namespace: TestNamespace;
  kind: SetKind;
  /** What the commands of the present cell have printed. */
  transcript: string[] = [];

  constructor(row: Row, stage: Stage) {
    this.row = row;
    this.stage = stage;
    this.namespace = stage.namespace;
    this.kind = row.kind;
  }

  get word(): string {
    return this.kind === 'OrdinalSet' ? 'oset/db' : 'sts/db';
  }

  get isSound(): boolean {
    return this.row.mountPath === this.row.database.directory;
  }

  /** Undefined once the pod is being deleted. A cache would show that too late. */
  async podUid(): Promise<string | undefined> {
    const { client, name } = this.namespace;
    const pod = await client
      .resource(pods)
      .get({ namespace: name, name: MEMBER })
      .catch(ignoring(isNotFound));
    return pod?.metadata.deletionTimestamp ? undefined : pod?.metadata.uid;
  }

  manifest({ spec, annotations, command, args, graceSeconds = 60, env: moreEnv }: Edit = {}) {
    const { database, mountPath, profile } = this.row;
    const env = { ...database.env, ...(this.isSound && database.envOnPvc), ...moreEnv };
    const settings = database.settings ? [{ name: 'settings', mountPath: '/etc/db' }] : [];
    const mounts = [...(mountPath ? [{ name: 'data', mountPath }] : []), ...settings];
    const container = {
      image: database.image,
      command,
      args: args ?? database.args,
      env: Object.entries(env).map(([name, value]) => ({ name, value })),
      ports: [{ containerPort: database.port }],
      readinessProbe: { tcpSocket: { port: database.port }, periodSeconds: 2 },
      resources: { requests: { cpu: '5m', memory: '64Mi' }, limits: { cpu: '1', memory: '1Gi' } },
      volumeMounts: mounts.length > 0 ? mounts : undefined,
    };
    const sidecar = {
      name: 'second',
      image: database.image,
      command: database.sidecar,
      volumeMounts: [...settings, { name: 'scratch', mountPath: '/tmp' }],
    };
    const volumes = [
      { name: 'scratch', emptyDir: {} },
      ...settings.map(({ name }) => ({ name, configMap: { name: 'db' } })),
    ];
    const { securityContext } = hardening(profile).pod;
    const pod = {
      terminationGracePeriodSeconds: graceSeconds,
      ...(database.sidecar && { volumes }),
      securityContext: securityContext && {
        ...securityContext,
        ...USER,
        fsGroupChangePolicy: 'OnRootMismatch',
      },
    };
    const manifest = manifestOf(this.namespace, 'db', {
      kind: this.kind,
      container,
      moreContainers: database.sidecar ? [sidecar] : [],
      pod,
      claims: { data: sized('512Mi') },
      spec: { replicas: 1, ...spec },
    });
    manifest.spec.template.spec.containers.reverse();
    Object.assign(manifest.spec.template.metadata, { annotations });
    return manifest;
  }

  /** Creates the set with an earlier revision, which no pod has run, so that it can be undone. */
  async create(): Promise<void> {
    const earlier = this.manifest({ spec: { replicas: 0 }, annotations: { version: 'earlier' } });
    const { settings: data } = this.row.database;
    const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'db' }, data };
    await this.namespace.apply([headlessService('db'), ...(data ? [settings] : []), earlier]);
    await this.settle();
    await this.apply();
  }

  /** Applies the manifest with kubectl, which asks nothing, and waits for the member. */
  async apply(edit?: Edit): Promise<void> {
    await this.namespace.apply([this.manifest(edit)]);
    await this.settle();
  }

  /** Brings the member back after a cell that has failed, so that the next cell can run. */
  async repair(): Promise<void> {
    const start = this.kind === 'OrdinalSet' && { stopped: false };
    await this.patch({ spec: { replicas: 1, ...start } });
    await this.ordinal('rollout', 'resume', this.word);
    await this.settle();
  }

  async patch(body: object): Promise<void> {
    await this.namespace.kubectl('patch', this.word, '--type=merge', '-p', JSON.stringify(body));
  }

  /** Waits until the controller has done all that the present spec asks for. */
  async settle(): Promise<void> {
    await this.namespace.until('the set has settled', async () => {
      const { metadata, spec, status } = await this.read();
      if (status?.observedGeneration !== metadata.generation) return false;
      if (spec?.replicas === 0) return !this.namespace.pod(MEMBER);
      const pod = this.namespace.pod(MEMBER);
      const revision = pod?.metadata.labels?.['controller-revision-hash'];
      return isRunning(pod) && revision === status?.updateRevision && status?.readyReplicas === 1;
    });
  }

  read(): Promise<AnySet> {
    const resource = this.kind === 'OrdinalSet' ? ordinalSets : statefulSets;
    const name = { namespace: this.namespace.name, name: 'db' };
    return this.namespace.client.resource<AnySet>(resource).get(name);
  }

  /** Writes new rows, and returns their mark. */
  async write(): Promise<string> {
    const mark = newWord();
    await this.row.database.write(this.namespace, mark);
    return mark;
  }

  /** Asks the database, or its copy in another namespace, as soon as it answers. */
  count(mark: string, namespace = this.namespace): Promise<number> {
    return namespace.until(`${MEMBER} answers`, async () => {
      if (!isRunning(namespace.pod(MEMBER))) return false;
      return await this.row.database.count(namespace, mark).catch(() => false as const);
    });
  }

  /** Runs a command without a terminal. */
  async ordinal(...args: readonly string[]): Promise<Outcome> {
    const { cluster, name } = this.namespace;
    const { code, stdout, stderr } = await cluster.api.tryOrdinal([...args, '-n', name]);
    this.transcript.push(`$ ordinal ${args.join(' ')}\n${stderr}${stdout}exit code ${code}`);
    return { succeeded: code === 0, exitCode: code, text: stderr + stdout };
  }

  ordinalApply(edit: Edit): Promise<Outcome> {
    const file = join(this.stage.directory, 'db.json');
    writeFileSync(file, JSON.stringify(this.manifest(edit)));
    return this.ordinal('apply', '-f', file);
  }
}
