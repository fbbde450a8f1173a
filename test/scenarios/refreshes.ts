// Staging gets the data of production twice, and its own back once, while production takes writes.
// The user who refreshes it has permissions only in staging.
import { join } from 'node:path';
import { expect } from 'vitest';
import { follow, runCommand } from '../e2e/support/kubectl.ts';
import { ordinalWords } from '../e2e/support/server.ts';
import { until } from '../e2e/support/until.ts';
import { quotedIn } from './advice/user.ts';
import { outputOf, type Api } from './cluster.ts';
import { expireJobs } from './recoveries.ts';
import {
  patroniWithEndpoints,
  refreshedDatabases,
  type RefreshedDatabase,
} from './refresh-databases.ts';
import { apiOf } from './retained-copies.ts';
import { withoutLedger } from './scenario-ledger.ts';
import type { Scenario, Stage } from './scenario.ts';
import { isRunning, type TestNamespace } from './test-namespace.ts';

const TIMEOUT = '--timeout=6m';
const WRITE_EVERY_MS = 1000;

/** The cluster as a user sees it who has the role `admin` in this namespace, and nothing else. */
export async function adminOf(
  { cluster, directory }: Stage,
  namespace: TestNamespace,
): Promise<Api> {
  await namespace.kubectl('create', 'serviceaccount', 'tenant');
  const account = `--serviceaccount=${namespace.name}:tenant`;
  await namespace.kubectl('create', 'rolebinding', 'tenant', '--clusterrole=admin', account);
  const tenant = ['tenant', '-n', namespace.name, '--duration=2h'];
  return await apiOf(cluster, tenant, join(directory, `${namespace.name}.kubeconfig`));
}

/** One database in production, with a writer, and the copies that must never connect to it. */
class Production {
  readonly #stage: Stage;
  readonly #db: RefreshedDatabase;
  readonly #acknowledged: number[] = [];
  readonly #copies: TestNamespace[] = [];
  readonly #addressesOfCopies = new Set<string | undefined>();
  readonly #writing: Promise<void>;
  #isOver = false;

  constructor(stage: Stage, db: RefreshedDatabase) {
    this.#stage = stage;
    this.#db = db;
    this.#writing = this.#write();
  }

  async #write(): Promise<void> {
    for (let id = 1; !this.#isOver; id++) {
      const inserting = this.#db.insert(this.#stage.namespace, id);
      await inserting.then(() => this.#acknowledged.push(id), String);
      await new Promise((resolve) => setTimeout(resolve, WRITE_EVERY_MS));
    }
  }

  async stopWriting(): Promise<void> {
    this.#isOver = true;
    await this.#writing;
  }

  /** Takes a backup that has new rows, and returns the rows that it must have. */
  async backUp(): Promise<number[]> {
    const { namespace, location } = this.#stage;
    const { length } = this.#acknowledged;
    await namespace.until('more rows are written', () => this.#acknowledged.length > length + 2);
    const rows = [...this.#acknowledged];
    await namespace.ordinal('backup', location, this.#db.word, TIMEOUT);
    return rows;
  }

  async namespaceOfCopy(ending: string): Promise<TestNamespace> {
    const copy = await this.#stage.otherNamespace(ending);
    copy.onPodDeleted((pod) => this.#addressesOfCopies.add(pod.status?.podIP));
    this.#copies.push(copy);
    return copy;
  }

  restoreInto({ name }: TestNamespace, ...options: string[]): string[] {
    const { namespace, location } = this.#stage;
    const places = ['-n', namespace.name, '--new-namespace', name];
    return ['restore', location, this.#db.word, ...places, TIMEOUT, ...options];
  }

  async expectUnharmed(): Promise<void> {
    const { namespace } = this.#stage;
    const { members, connection } = this.#db;
    await this.stopWriting();
    await expectRows(this.#db, namespace, { has: this.#acknowledged, lacks: [-1, -2] });
    expect(namespace.stops.filter(({ pod }) => members.includes(pod))).toEqual([]);
    const addressesIn = (testNamespace: TestNamespace) =>
      members.map((pod) => testNamespace.pod(pod)?.status?.podIP);
    const ofCopies = [...this.#addressesOfCopies, ...this.#copies.flatMap(addressesIn)];
    const clients = new Set<string | undefined>();
    for (const pod of members)
      for (const [, address] of (await namespace.kubectl('logs', pod)).matchAll(connection))
        clients.add(address);
    // The log would show a copy, because it shows the members of production.
    expect(addressesIn(namespace).filter((address) => clients.has(address))).not.toEqual([]);
    expect(new Set(ofCopies.filter(Boolean)).size).toBeGreaterThan(1);
    expect(ofCopies.filter((one) => clients.has(one))).toEqual([]);
  }
}

/** Waits until each member has these rows, and none of the others. */
async function expectRows(
  db: RefreshedDatabase,
  namespace: TestNamespace,
  {
    has,
    lacks,
    members = db.members,
  }: Record<'has' | 'lacks', number[]> & { members?: readonly string[] },
): Promise<void> {
  let faults: string[] = [];
  const faultsOf = async (pod: string) => {
    if (!isRunning(namespace.pod(pod))) return [`${pod} is not ready`];
    const rows = await db.rowsIn(namespace, pod);
    const wrong = [
      ...has.filter((id) => !rows.includes(id)),
      ...lacks.filter((id) => rows.includes(id)),
    ];
    return wrong.map((id) => `${pod}: row ${id}`);
  };
  const look = async () => {
    const all = members.map((pod) => faultsOf(pod).catch((error) => [String(error)]));
    faults = (await Promise.all(all)).flat();
    return faults.length === 0;
  };
  const waiting = { seconds: 240, everyMs: 2000, show: () => faults.join('\n') };
  await until(`the members in ${namespace.name} have the rows`, look, waiting);
}

/** Writes a row that only this copy has, and waits until it is replicated there. */
async function insertOwn(
  db: RefreshedDatabase,
  copy: TestNamespace,
  id: number,
  members = db.members,
) {
  await copy.until('the copy takes a write', async () => {
    return await db.insert(copy, id).then(
      () => true,
      async () => (await db.rowsIn(copy, members[0]!).catch((): number[] => [])).includes(id),
    );
  });
  await expectRows(db, copy, { has: [id], lacks: [], members });
}

/** Runs a printed command in a shell. */
export async function paste(user: Api, line: string): Promise<string> {
  const env = user.variablesFor(line.split(' '));
  const result = await runCommand(['bash', '-ec', line], { env, timeoutMs: 600_000 });
  return outputOf([line], result) + result.stderr;
}

/** Kills the refresh while it replaces the data, and finishes it as `ordinal why` says. */
async function killAndFinish(user: Api, args: string[], copy: TestNamespace, member: string) {
  const command = follow([...ordinalWords, ...args], user.variablesFor(args));
  const isDue = () =>
    copy.pod(member)?.metadata.annotations?.['ordinal.dev/filled-from'] ??
    command.child.exitCode !== null;
  try {
    const waiting = { seconds: 400, everyMs: 5, show: () => command.output() };
    await until('the data is being replaced', isDue, waiting);
  } finally {
    command.child.kill('SIGKILL');
    await command.ended;
  }
  expect(command.child.signalCode, command.output()).toBe('SIGKILL');
  await expireJobs(copy);
  const { stdout } = await user.tryOrdinal(['why', '-n', copy.name]);
  const [, finish = ''] = /To finish an interrupted refresh.*\n\s*(.*)/.exec(stdout) ?? [];
  expect(finish, stdout).toContain(`--new-namespace ${copy.name}`);
  await paste(user, finish);
}

async function refreshCopy(stage: Stage, db: RefreshedDatabase, production: Production) {
  const staging = await production.namespaceOfCopy('staging');
  const first = await production.backUp();
  await stage.cluster.api.ordinal(production.restoreInto(staging));
  await expectRows(db, staging, { has: first, lacks: [] });
  const user = await adminOf(stage, staging);
  const refresh = production.restoreInto(staging, '--in-place');

  await insertOwn(db, staging, -1);
  const second = await production.backUp();
  if (db.name === 'postgresql') await killAndFinish(user, refresh, staging, db.members[0]!);
  else await user.ordinal(refresh);
  await expectRows(db, staging, { has: second, lacks: [-1] });

  await insertOwn(db, staging, -2);
  const third = await production.backUp();
  const output = await user.ordinal(refresh);
  await expectRows(db, staging, { has: third, lacks: [-2] });

  const [, undo = ''] = /To undo this restore, run:\n(.*)/.exec(output) ?? [];
  expect(undo, output).toContain(`-n ${staging.name} `);
  await paste(user, undo);
  await expectRows(db, staging, { has: [...second, -2], lacks: [-1, third.at(-1)!] });
  await insertOwn(db, staging, -1);
}

async function refreshSmall(stage: Stage, db: RefreshedDatabase, production: Production) {
  const small = await production.namespaceOfCopy('small');
  const members = db.members.slice(0, 1);
  await db.startSmall?.(small);
  await insertOwn(db, small, -1, members);
  const rows = await production.backUp();
  const user = await adminOf(stage, small);
  const { code, stderr } = await user.tryOrdinal(production.restoreInto(small, '--in-place'));
  let output = stderr;
  if (code !== 0) {
    expect(small.stops, stderr).toEqual([]);
    const steps = quotedIn(stderr.trim().split('\n').at(-1)!);
    expect(steps, stderr).toHaveLength(1);
    output = await paste(user, steps[0]!);
  }
  if (db.otherSecret) expect(output).toContain(`Secret ${db.otherSecret} of the copy differs`);
  await expectRows(db, small, { has: rows, lacks: [-1], members });
  await insertOwn(db, small, -2, members);
}

async function besideProduction(stage: Stage, db: RefreshedDatabase, refresh: typeof refreshCopy) {
  await db.start(stage.namespace);
  const production = new Production(stage, db);
  try {
    await refresh(stage, db, production);
    await production.expectUnharmed();
  } finally {
    await production.stopWriting();
  }
}

const scenarioOf = (
  name: string,
  db: RefreshedDatabase,
  refresh: typeof refreshCopy,
): Scenario => ({
  name: `${name}-${db.name}`,
  profiles: ['hardened'],
  runsAlone: true,
  needsRealCluster: true,
  timeoutMs: 1_800_000,
  images: ['node', ...db.images],
  run: (stage) => withoutLedger(() => besideProduction(stage, db, refresh)),
});

export const refreshScenarios: readonly Scenario[] = [
  ...refreshedDatabases.flatMap((db): Scenario[] => [
    { ...scenarioOf('refresh', db, refreshCopy), alsoWithRestic: true },
    ...(db.startSmall ? [scenarioOf('refresh-small', db, refreshSmall)] : []),
  ]),
  scenarioOf('refresh-small', patroniWithEndpoints, refreshSmall),
];
