// Where the cases of MongoDB run: among members of the model or real ones. And one MongoDB in it.
import type { Duplex } from 'node:stream';
import {
  findCondition,
  ignoring,
  isNotFound,
  namespaces,
  persistentVolumeClaims,
  pods,
  secrets,
  type KubernetesObject,
  type Pod,
} from 'ordinalset';
import { waitFor, type ControlPlane } from 'ordinalset/testing';
import { mongodbs, type MongoDB } from '../../../operators/mongodb/mongodb-kind.ts';
import { stageOf, usesTls } from '../../../operators/mongodb/pod-stage.ts';
import { logIn, wrapInTls, type RunCommand } from '../../../operators/mongodb/session.ts';
import { until } from '../../e2e/support/until.ts';

export type Spec = Parameters<typeof mongodbs.object>[1];

export interface World {
  readonly plane: ControlPlane;
  readonly isReal: boolean;
  /** What each MongoDB needs to run there. */
  readonly spec: Spec;
  connect(namespace: string, pod: string, signal: AbortSignal): Promise<Duplex>;
  /** A frozen member answers nobody. */
  freeze(namespace: string, pod: string, isFrozen: boolean): Promise<void>;
}

/** The part of a world that a Database uses; any cluster has it. */
type Access = Pick<World, 'spec' | 'connect'> & {
  readonly plane: Pick<ControlPlane, 'client'>;
  readonly pollMs?: number;
};

/** Enough for two rolling updates on a busy machine. */
const WAIT_MS = 600_000;
let count = 0;

export async function newNamespace({ plane }: World): Promise<string> {
  const metadata = { name: `case-${count++}` };
  await plane.client.resource(namespaces).create({ apiVersion: 'v1', kind: 'Namespace', metadata });
  return metadata.name;
}

/** With a connection of its own, as the members' user unless `login` names another. */
export async function atMember<T>(
  world: Access,
  { namespace, pod, login }: { namespace: string; pod: string; login: [string, string?, string?] },
  act: (run: RunCommand) => Promise<T>,
): Promise<T> {
  const end = new AbortController();
  const timer = setTimeout(() => end.abort(new Error('no answer')), 30_000);
  try {
    return await act(await logIn(await world.connect(namespace, pod, end.signal), ...login));
  } finally {
    clearTimeout(timer);
    end.abort(new Error('done'));
  }
}

export class Database {
  readonly #world: Access;
  readonly namespace: string;
  readonly name: string;

  constructor(world: Access, namespace: string, name = 'shop') {
    this.#world = world;
    this.namespace = namespace;
    this.name = name;
  }

  get client() {
    return this.#world.plane.client;
  }

  /** Another MongoDB in the same namespace. It does not exist yet. */
  beside(name: string): Database {
    return new Database(this.#world, this.namespace, name);
  }

  async create(spec: Spec): Promise<this> {
    const metadata = { namespace: this.namespace, name: this.name };
    const whole = mongodbs.object(metadata, { ...this.#world.spec, ...spec });
    await this.client.resource(mongodbs).create(whole);
    return this;
  }

  async change(spec: Spec, metadata: object = {}): Promise<void> {
    const name = { namespace: this.namespace, name: this.name };
    await this.client.resource(mongodbs).patch(name, { type: 'merge', body: { metadata, spec } });
  }

  /** Resolves when it is gone, together with its pods. */
  async delete(): Promise<void> {
    const { namespace, name } = this;
    const options = { propagationPolicy: 'Foreground' } as const;
    await this.client.resource(mongodbs).delete({ namespace, name }, options);
    await waitFor(this.#world.plane, {
      resource: mongodbs,
      namespace,
      name,
      until: (mongodb) => mongodb === undefined,
      timeoutMs: WAIT_MS,
    });
  }

  /** Deletes what the `kubectl delete` command in a status message names. */
  async deleteAsAdvised(message: string): Promise<void> {
    for (const [, kind, name = ''] of message.matchAll(/ (pvc|pod)\/([^\s`]+)/g)) {
      const resource = kind === 'pvc' ? persistentVolumeClaims : pods;
      await this.client
        .resource<KubernetesObject>(resource)
        .delete({ namespace: this.namespace, name });
    }
  }

  /** Its status, once a condition says this about the present spec. */
  async says(words: RegExp, type = 'Ready') {
    const { namespace, name } = this;
    let seen: MongoDB | undefined;
    const look = async () => {
      seen = await this.client
        .resource(mongodbs)
        .get({ namespace, name })
        .catch(ignoring(isNotFound));
      const condition = findCondition(seen?.status?.conditions, type);
      const isNew = condition?.observedGeneration === seen?.metadata.generation;
      return isNew && words.test(`${condition?.reason}: ${condition?.message}`) && seen;
    };
    const { status } = await until(`${type} of ${name} says ${words}`, look, {
      seconds: WAIT_MS / 1000,
      everyMs: this.#world.pollMs ?? 50,
      show: () => JSON.stringify(seen?.status),
    });
    const votes = status?.members.map(
      (member) => `${member.name.split('-').at(-1)}:${member.votes}`,
    );
    const message = findCondition(status?.conditions, type)?.message ?? '';
    return {
      primary: status?.primary ?? '',
      votes: votes?.join(' '),
      message,
      uri: status?.uri ?? '',
      fcv: status?.featureCompatibilityVersion,
    };
  }

  ready() {
    return this.says(/^Ready/);
  }

  async secret(part: string, key: string): Promise<string> {
    const name = { namespace: this.namespace, name: `${this.name}-${part}` };
    const { data } = await this.client.resource(secrets).get(name);
    return Buffer.from(data?.[key] ?? '', 'base64').toString();
  }

  async at<T>(pod: string, act: (run: RunCommand) => Promise<T>, login?: [string, string, string]) {
    const key = (await this.secret('keyfile', 'key')).trim();
    const { tlsMode } = stageOf(
      await this.client.resource(pods).get({ namespace: this.namespace, name: pod }),
    );
    const connect: World['connect'] = async (...target) => {
      const socket = await this.#world.connect(...target);
      return usesTls(tlsMode) ? wrapInTls(socket) : socket;
    };
    return await atMember(
      { ...this.#world, connect },
      { namespace: this.namespace, pod, login: login ?? [key] },
      act,
    );
  }

  async pods(): Promise<Pod[]> {
    const labelSelector = `databases.ordinal.dev/mongodb=${this.name}`;
    return (await this.client.resource(pods).list({ namespace: this.namespace, labelSelector }))
      .items;
  }

  async rows(): Promise<number[]> {
    return await this.rowsIn((await this.ready()).primary);
  }

  async rowsIn(primary: string): Promise<number[]> {
    type Found = { cursor: { firstBatch: { _id: number }[] } };
    const find = { find: 'rows', batchSize: 1_000_000 };
    const found = await this.at(primary, (run) => run<Found>(find, 'shop'));
    return found.cursor.firstBatch.map(({ _id }) => _id);
  }

  /** In one member, which may be a secondary. */
  async countIn(pod: string): Promise<number> {
    // Without a query, the result is an estimate, which is wrong after a start from a snapshot.
    const count = {
      count: 'rows',
      query: { _id: { $exists: true } },
      $readPreference: { mode: 'nearest' },
    };
    return (await this.at(pod, (run) => run<{ n: number }>(count, 'shop'))).n;
  }

  async deleteRows(): Promise<void> {
    const all = { delete: 'rows', deletes: [{ q: {}, limit: 0 }], writeConcern: { w: 'majority' } };
    await this.at((await this.ready()).primary, (run) => run(all, 'shop'));
  }

  insert(run: RunCommand, _id: number): Promise<unknown> {
    const writeConcern = { w: 'majority', wtimeout: 5000 };
    return run({ insert: 'rows', documents: [{ _id }], writeConcern }, 'shop').then((reply) => {
      if (reply['writeErrors']) throw new Error(JSON.stringify(reply['writeErrors']));
    });
  }

  /** Writes as the user `admin` to whoever leads. The result ends it: what a majority has taken. */
  async write(): Promise<() => Promise<number[]>> {
    const login = await this.secret('user-admin', 'password');
    const acknowledged: number[] = [];
    const state = { next: 0, isOver: false };
    const pause = () => new Promise((resolve) => setTimeout(resolve, 25));
    const toIt = async (run: RunCommand) => {
      for (; !state.isOver; await pause()) {
        const id = state.next++;
        await this.insert(run, id);
        acknowledged.push(id);
      }
    };
    const writing = (async () => {
      for (; !state.isOver; await pause()) {
        const all = await this.pods().catch(() => void (state.isOver = true));
        const pod = all?.find(({ metadata }) => metadata.labels?.['databases.ordinal.dev/role']);
        if (pod)
          await this.at(pod.metadata.name ?? '', toIt, [login, 'admin', 'admin']).catch(String);
      }
    })();
    return async () => {
      state.isOver = true;
      await writing;
      return acknowledged;
    };
  }
}
