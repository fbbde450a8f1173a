// A pod with two writers for the database `shop`, which verify the members with the published CA.
// One is the guide's application: it reads its login and the CA once, and keeps its client. The
// other makes new clients all the time, so it notices a wrong certificate at once.
import { build } from 'esbuild';
import { configMaps, isPodReady, outputInPod, pods, type OpenCluster } from 'ordinalset';
import { expect } from 'vitest';
import { until } from '../e2e/support/until.ts';
import { at } from '../support/source-files.ts';
import { FIRST_APPLICATION_ID } from './write-loop.ts';

export const SLOWLY = { seconds: 600, everyMs: 2000 };

/** A namespace, and an image with Node.js that is loaded there. */
export interface Site extends OpenCluster {
  readonly nodeImage: string;
}

/** The users of MongoDB's guide. The client needs both. */
export const GUIDE_USERS = [
  { name: 'admin', roles: ['root'] },
  { name: 'app', roles: ['readWrite@shop', 'read@reports'] },
];

const LOGIN_SECRETS = {
  mongodb: { login: 'shop-user-admin', application: 'shop-user-app' },
  cassandra: { login: 'shop-superuser', application: 'shop-superuser' },
};

const isOfApplication = ({ id }: { id: number }) => id > FIRST_APPLICATION_ID;

export class VerifyingClient {
  readonly #site: Site;
  readonly #undone = new Set<number>();

  constructor(site: Site) {
    this.#site = site;
  }

  async start(database: keyof typeof LOGIN_SECRETS, address: string): Promise<this> {
    const { client, namespace, nodeImage } = this.#site;
    const entryPoints = [at(`test/databases/${database}-client.ts`)];
    const external = ['@aws-sdk/*', 'socks', 'kerberos'];
    const { outputFiles } = await build({
      entryPoints,
      external,
      bundle: true,
      minify: true,
      platform: 'node',
      write: false,
    });
    const metadata = { namespace, name: 'client' };
    const data = { 'client.cjs': outputFiles[0]?.text ?? '' };
    await client
      .resource(configMaps)
      .create({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data });
    const volumes = [
      { name: 'program', configMap: { name: 'client' } },
      { name: 'ca', configMap: { name: 'shop-ca', optional: true } },
      ...Object.entries(LOGIN_SECRETS[database]).map(([name, secretName]) => ({
        name,
        secret: { secretName },
      })),
      { name: 'tmp', emptyDir: {} },
    ];
    const container = {
      name: 'main',
      image: nodeImage,
      command: ['node', '/program/client.cjs'],
      resources: { requests: { cpu: '50m' }, limits: { cpu: '1', memory: '256Mi' } },
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
      volumeMounts: volumes.map(({ name }) => ({ name, mountPath: `/${name}` })),
    };
    const securityContext = {
      runAsNonRoot: true,
      runAsUser: 1000,
      seccompProfile: { type: 'RuntimeDefault' },
    };
    const spec = {
      containers: [container],
      volumes,
      securityContext,
      terminationGracePeriodSeconds: 0,
    };
    await client.resource(pods).create({ apiVersion: 'v1', kind: 'Pod', metadata, spec });
    await until(
      'the client runs',
      async () => isPodReady(await client.resource(pods).get(metadata)),
      SLOWLY,
    );
    await this.pointAt(address);
    await this.untilWriting();
    return this;
  }

  /** An empty address pauses the writes. Another address than before restarts the application. */
  async pointAt(address: string): Promise<void> {
    await this.#shell('touch /tmp/acknowledged /tmp/log; echo "$0" >/tmp/address', address);
  }

  /** Only for the changes at which the guides tell the user to restart clients. */
  async restartForNext(what: 'ca' | 'password'): Promise<void> {
    await this.#shell('echo "$0" >>/tmp/restarts', what);
  }

  /** Makes the kubelet update the mounted CA now, and not within a minute. */
  async refreshMounts(): Promise<void> {
    const { client, namespace } = this.#site;
    const body = { metadata: { annotations: { refreshed: new Date().toISOString() } } };
    await client.resource(pods).patch({ namespace, name: 'client' }, { type: 'merge', body });
  }

  async acknowledged(): Promise<{ id: number; atMs: number }[]> {
    const lines = (await this.#shell('cat /tmp/acknowledged')).matchAll(/(\d+) (\d+)\n/g);
    return [...lines]
      .map(([, id, atMs]) => ({ id: Number(id), atMs: Number(atMs) }))
      .filter(({ id }) => !this.#undone.has(id));
  }

  /** After a restore, only the first `count` writes so far have to exist. */
  async returnTo(count: number): Promise<void> {
    for (const { id } of (await this.acknowledged()).slice(count)) this.#undone.add(id);
  }

  /** The writes after the first `count`, without each writer's write in flight. */
  async begunAfter(count: number): Promise<{ id: number }[]> {
    const later = (await this.acknowledged()).slice(count);
    const inFlight = [later.find(isOfApplication), later.find((one) => !isOfApplication(one))];
    return later.filter((one) => !inFlight.includes(one));
  }

  /** Waits for writes of the application, and for more others than one new client makes. */
  async untilWriting(): Promise<void> {
    await this.refreshMounts();
    const { length } = await this.acknowledged();
    const haveBothWritten = async () => {
      const later = await this.begunAfter(length);
      const ofApplication = later.filter(isOfApplication).length;
      return ofApplication > 0 && later.length - ofApplication >= 20;
    };
    await until('the application and new clients write', haveBothWritten, SLOWLY).catch(
      async (cause: unknown) => {
        throw new Error(`${String(cause)}\n${await this.#shell('tail -n 6 /tmp/log')}`, { cause });
      },
    );
  }

  /** For a story with many restores: the writers run only now, and earlier writes do not count. */
  async expectWriting(address: string, readRows: () => Promise<number[]>): Promise<void> {
    await this.returnTo(0);
    await this.pointAt(address);
    await this.untilWriting();
    await this.pointAt('');
    await this.expectAllIn(readRows);
  }

  /** Returns the longest time without an acknowledged write of a new client, in milliseconds. */
  async pauseDuring(what: string, action: () => Promise<unknown>): Promise<number> {
    const ofNewClients = async () =>
      (await this.acknowledged()).filter((one) => !isOfApplication(one));
    const { length } = await ofNewClients();
    await action();
    await this.untilWriting();
    const times = (await ofNewClients()).slice(length - 1).map(({ atMs }) => atMs);
    const pauses = times.slice(1).map((atMs, index) => atMs - times[index]!);
    const pauseMs = Math.max(...pauses);
    const start = new Date(times[pauses.indexOf(pauseMs)]!).toISOString();
    process.stdout.write(`${what}: writes paused for at most ${pauseMs} ms, from ${start}\n`);
    return pauseMs;
  }

  /** Returns a function that holds other changes to twice the pause of this rolling restart. */
  async comparedWith(restart: () => Promise<unknown>) {
    const ordinaryMs = await this.pauseDuring('an ordinary rolling restart', restart);
    return async (what: string, action: () => Promise<unknown>) => {
      // The test fails at its end, so that a long pause hides no lost write.
      expect.soft(await this.pauseDuring(what, action), what).toBeLessThanOrEqual(2 * ordinaryMs);
    };
  }

  /** Returns the number of writes. */
  async expectAllIn(readRows: () => Promise<number[]>): Promise<number> {
    const written = await this.acknowledged();
    const rows = new Set(await readRows());
    expect(written.filter(({ id }) => !rows.has(id))).toEqual([]);
    process.stdout.write(`all ${written.length} acknowledged writes are there\n`);
    return written.length;
  }

  #shell(script: string, ...args: string[]): Promise<string> {
    const { connection, namespace } = this.#site;
    return outputInPod(connection, {
      namespace,
      pod: 'client',
      container: 'main',
      command: ['sh', '-c', script, ...args],
    });
  }
}
