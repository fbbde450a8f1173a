// A pod that writes to the database `shop` as an application would: with the login of a Secret,
// and with the CA of the published ConfigMap to verify the members.
import { build } from 'esbuild';
import { configMaps, isPodReady, outputInPod, pods, type OpenCluster } from 'ordinalset';
import { expect } from 'vitest';
import { until } from '../e2e/until.ts';
import { at } from '../source-files.ts';

export const SLOWLY = { seconds: 600, everyMs: 2000 };

/** A namespace, and an image with Node.js that is loaded there. */
export interface Site extends OpenCluster {
  readonly nodeImage: string;
}

const LOGIN_SECRETS = { mongodb: 'shop-user-admin', cassandra: 'shop-superuser' };

export class VerifyingClient {
  readonly #site: Site;
  readonly #undone = new Set<number>();

  constructor(site: Site) {
    this.#site = site;
  }

  async start(database: keyof typeof LOGIN_SECRETS, address: string): Promise<this> {
    const { client, namespace, nodeImage } = this.#site;
    const entryPoints = [at(`test/databases/${database}-client.ts`)];
    const external = ['@aws-sdk/*', 'socks'];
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
      { name: 'login', secret: { secretName: LOGIN_SECRETS[database] } },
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

  /** An empty address stops the writes. */
  async pointAt(address: string): Promise<void> {
    await this.#shell('touch /tmp/acknowledged; echo "$0" >/tmp/address', address);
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

  /** Waits for more writes than one connection takes. */
  async untilWriting(): Promise<void> {
    await this.refreshMounts();
    const { length } = await this.acknowledged();
    await until(
      'the client writes',
      async () => (await this.acknowledged()).length > length + 20,
      SLOWLY,
    );
  }

  /** Returns the longest time without an acknowledged write, in milliseconds. */
  async pauseDuring(what: string, action: () => Promise<unknown>): Promise<number> {
    const { length } = await this.acknowledged();
    await action();
    await this.untilWriting();
    const times = (await this.acknowledged()).slice(length - 1).map(({ atMs }) => atMs);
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
