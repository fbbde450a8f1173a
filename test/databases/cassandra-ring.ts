// The Cassandra `shop` of a site, with real nodes that are as small as they can be.
import { connect } from 'node:tls';
import {
  configMaps,
  connectToPod,
  findCondition,
  ignoring,
  outputInPod,
  persistentVolumeClaims,
  pods,
  secrets,
  type KubernetesObject,
} from 'ordinalset';
import { cassandras } from '../../operators/cassandra/cassandra-kind.ts';
import { logIn, type Login } from '../../operators/cassandra/cql.ts';
import { CQL_PORT, nodesInJoinOrder, OWNER_LABEL } from '../../operators/cassandra/names.ts';
import { until } from '../e2e/support/until.ts';
import { secretsOf } from './certificates.ts';
import { SLOWLY, type Site } from './verifying-client.ts';

const SPEC = {
  version: '5.0.9',
  storage: '1Gi',
  resources: { requests: { cpu: '100m', memory: '512Mi' }, limits: { cpu: '2', memory: '1536Mi' } },
  minReadySeconds: 3,
  tls: { caOverlapSeconds: 15 },
  // A backup has only the writes that are on disk.
  config: {
    num_tokens: 4,
    commitlog_segment_size: '8MiB',
    commitlog_sync_period: '500ms',
    write_request_timeout: '10s',
  },
  jvmOptions: ['ring_delay_ms=8000', 'gossip_settle_min_wait_ms=1000', 'superuser_setup_delay_ms=0']
    .concat('broadcast_interval_ms=2000', 'gossip_settle_poll_success_required=1')
    // These save CPU time in each start and each login.
    .concat('memtable_row_overhead_computation_step=1000', 'auth_bcrypt_gensalt_log2_rounds=4')
    .map((option) => `-Dcassandra.${option}`),
};

export const RACKS = ['a', 'b', 'c'];
export const podNames = (nodes: number) =>
  nodesInJoinOrder(RACKS, nodes)
    .map((node) => `shop-${node}`)
    .toSorted();

export const replication = (copies: number) =>
  `KEYSPACE shop WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': ${copies}}`;

export class Ring {
  readonly site: Site;
  readonly secrets: ReturnType<typeof secretsOf>;
  readonly #name: { namespace: string; name: string };
  readonly #selection: { namespace: string; labelSelector: string };
  readonly #lastSaid: Record<string, string> = {};

  constructor(site: Site) {
    const { client, namespace } = site;
    [this.site, this.secrets] = [site, secretsOf(client, namespace)];
    this.#name = { namespace, name: 'shop' };
    this.#selection = { namespace, labelSelector: `${OWNER_LABEL}=shop` };
  }

  async create(spec: object, config: object = {}): Promise<void> {
    await this.site.client
      .resource(cassandras)
      .create(
        cassandras.object(this.#name, { ...SPEC, ...spec, config: { ...SPEC.config, ...config } }),
      );
  }

  /** The annotation also wakes the operator after a change of a Secret. */
  async change(spec: object = {}): Promise<void> {
    const metadata = { annotations: { changed: new Date().toISOString() } };
    await this.site.client
      .resource(cassandras)
      .patch(this.#name, { type: 'merge', body: { metadata, spec } });
  }

  /** Deletes it with all that it retains. */
  async purge(): Promise<void> {
    const { client } = this.site;
    await client.resource(cassandras).delete(this.#name);
    for (const resource of [persistentVolumeClaims, secrets, configMaps]) {
      const api = client.resource<KubernetesObject>(resource);
      await api.deleteCollection(this.#selection);
      await until(
        `the ${resource.resource} are gone`,
        async () => (await api.list(this.#selection)).items.length === 0,
        SLOWLY,
      );
    }
  }

  /** Its status, if a condition says this about the present spec. */
  async isSaying(words: RegExp, type = 'Ready') {
    const { metadata, status } = await this.site.client.resource(cassandras).get(this.#name);
    const { reason, message, observedGeneration } = findCondition(status?.conditions, type) ?? {};
    const said = `${reason}: ${message}`;
    if (said !== this.#lastSaid[type])
      process.stdout.write(`${this.site.namespace}: ${(this.#lastSaid[type] = said)}\n`);
    return observedGeneration === metadata.generation && words.test(said) && status;
  }

  says(words: RegExp, type = 'Ready') {
    return until(`it says ${words}`, () => this.isSaying(words, type), {
      ...SLOWLY,
      seconds: 1200,
    });
  }

  ready() {
    return this.says(/^Ready/);
  }

  async pods() {
    return (await this.site.client.resource(pods).list(this.#selection)).items;
  }

  /** From `nodetool status`: the pod of each node that is up and normal, or else its line. */
  async members(): Promise<string[]> {
    const { connection, namespace } = this.site;
    const target = { namespace, pod: 'shop-a-0', container: 'cassandra' };
    const text = await outputInPod(connection, { ...target, command: ['nodetool', 'status'] });
    const names = new Map(
      (await this.pods()).map(({ metadata, status }) => [`UN ${status?.podIP}`, metadata.name]),
    );
    return [...text.matchAll(/^([UD?][NLJM]) +(\S+)/gm)]
      .map(([line, state, address]) => names.get(`${state} ${address}`) ?? line)
      .toSorted();
  }

  /** At QUORUM, verified with the published CA. Returns the IDs of the rows that it finds. */
  async cql(
    statement: string,
    { login, pod = 'shop-a-0' }: { login?: Login; pod?: string } = {},
  ): Promise<number[]> {
    const { client, connection, namespace } = this.site;
    const { data } = await client.resource(configMaps).get({ namespace, name: 'shop-ca' });
    const { username = '', password = '' } = await this.secrets.read('shop-superuser');
    const socket = await connectToPod(connection, {
      namespace,
      pod,
      port: CQL_PORT,
      signal: AbortSignal.timeout(60_000),
    });
    const stream = connect({
      socket,
      ca: data?.['ca.crt'],
      servername: `shop.${namespace}.svc.cluster.local`,
    });
    socket.on('error', (error) => stream.destroy(error));
    try {
      const result = await (await logIn(stream, login ?? { username, password }))(statement);
      return [...result.toString('latin1').matchAll(/row-(\d+);/g)].map(([, id]) => Number(id));
    } finally {
      stream.destroy();
      socket.destroy();
    }
  }

  async createTable(copies: number): Promise<void> {
    await this.cql(`CREATE ${replication(copies)}`);
    await this.cql('CREATE TABLE shop.rows (id text PRIMARY KEY)');
    await this.rows();
  }

  /** A node that is ready may not see the others as up yet. */
  rows(): Promise<number[]> {
    const isOfReplicas = (error: unknown) => Object(error).code >> 12 === 1;
    return until(
      'the rows can be read',
      () => this.cql('SELECT id FROM shop.rows').catch(ignoring(isOfReplicas)),
      SLOWLY,
    );
  }
}
