// The columns of the table. Each calls the code of a command, as a script without a terminal does,
// on simulated clusters whose volumes are directories.
import { cpSync, existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { claimNames } from '../../src/core/api/core/volume/claims-of-pod.ts';
import type { Pod } from '../../src/core/api/generated/types.ts';
import { nameOf, type KubernetesObject } from '../../src/core/api/meta/object.ts';
import { statusError } from '../../src/core/api/meta/status-error.ts';
import { type AnySet, isSet } from '../../src/core/api/ordinal/any-set.ts';
import { nodes, serviceAccounts } from '../../src/core/api/resources.ts';
import { systemClock } from '../../src/core/base/clock.ts';
import { errorMessage } from '../../src/core/base/errors.ts';
import { isLoss, type Concern } from '../../src/core/base/pure/concern.ts';
import { concernText } from '../../src/core/base/pure/warning.ts';
import type { TransportRequest } from '../../src/core/client/transport.ts';
import { judgeEmptiness } from '../../src/core/volume-guard/plan/judge-emptiness.ts';
import { restartPatch, withPatch } from '../../src/statefulset/rollout/plan/rollout-changes.ts';
import { reviewChange, reviewScaling } from '../../src/tools/apply/review-change.ts';
import { reviewApply } from '../../src/tools/apply/review.ts';
import { backup } from '../../src/tools/backup/create/backup.ts';
import type { RestoreOptions } from '../../src/tools/backup/restore/request/restore-options.ts';
import { planRestore, restore } from '../../src/tools/backup/restore/restore.ts';
import { verifyBackup } from '../../src/tools/backup/verify/verify.ts';
import { serversOfPod } from '../../src/tools/catalog/plan/data/servers.ts';
import { expand } from '../../src/tools/expand/expand.ts';
import { lintObjects } from '../../src/tools/lint/lint-objects.ts';
import { move } from '../../src/tools/move/move.ts';
import type { PodOperations } from '../../src/tools/move/pod-operations.ts';
import { reviewDeletion } from '../../src/tools/objects/review-deletion.ts';
import { hasOwnFilesOnPvc } from '../../src/tools/stops/find-own-files.ts';
import { StopGate } from '../../src/tools/stops/stop-gate.ts';
import { Command } from '../simulation/backup/command.ts';
import type { Site } from '../simulation/backup/site.ts';
import { Stage } from '../simulation/backup/stage.ts';
import { CLASS } from '../simulation/expand/expanding-set.ts';

export interface Application {
  readonly manifests: readonly KubernetesObject[];
  /** Matches the names of the PVCs on which its server writes no file. */
  readonly empty?: RegExp | undefined;
  /** The `containerRuntimeVersion` of the first cluster's nodes. By default it is unknown. */
  readonly runtime?: string | undefined;
  /** Its Redis has not written an append-only file. */
  readonly writesOnlyDump?: true | undefined;
  /** Further files on its PVCs, by the name of the PVC and of the file. */
  readonly files?: Readonly<Record<string, Readonly<Record<string, string>>>> | undefined;
  /** The restore in place is of the set, although the backups are of the namespace. */
  readonly restoresOnlySet?: true | undefined;
  /** The image that its server gets after the backups, before the restore in place. */
  readonly upgradedTo?: string | undefined;
  /** Its user may not create group snapshots. */
  readonly lacksGroupSnapshots?: true | undefined;
  /** The backups and restores are of the namespace, and not only of the set. */
  readonly isWholeNamespace?: true | undefined;
  /** The objects that run in the namespace of the copy from the start. */
  readonly inStaging?: readonly KubernetesObject[] | undefined;
  /** Its ServiceAccount is deleted once the pods run. */
  readonly losesAccount?: true | undefined;
  /** Its members move together. */
  readonly isAtOnce?: true | undefined;
  /** The objects that the other cluster has before the move. */
  readonly elsewhere?: readonly KubernetesObject[] | undefined;
  /** The objects as they are edited there before the move back. */
  readonly editedAbroad?: readonly KubernetesObject[] | undefined;
}

export interface Outcome {
  /** Why a script fails: a refusal, a question, or a partial backup. */
  readonly refusal: string | undefined;
  readonly warnings: readonly string[];
}

interface Run extends Pick<Application, 'isAtOnce' | 'isWholeNamespace' | 'restoresOnlySet'> {
  readonly stage: Stage;
  readonly sites: readonly [Site, Site];
  readonly manifests: readonly KubernetesObject[];
  readonly set: AnySet;
  readonly command: Command;
}

/** Returns the reasons for which a script fails, unless it throws. */
type Column = (run: Run) => Promise<readonly string[] | void>;

const namespace = 'default';
const placed = (object: KubernetesObject) => ({
  ...object,
  metadata: { namespace, ...object.metadata },
});
async function setRuntime({ client }: Site, containerRuntimeVersion: string): Promise<void> {
  const api = client.resource(nodes);
  const body = { status: { nodeInfo: { containerRuntimeVersion } } };
  for (const node of (await api.list({})).items)
    await api.patch({ name: nameOf(node), subresource: 'status' }, { type: 'merge', body });
}
const optionsOf = (site: Site) => ({
  site,
  namespace,
  unreadable: new Set<string>(),
  admit: () => {},
  interruption: undefined,
});

function risksOf({ concerns }: { concerns: readonly Concern[] }, run: Run) {
  for (const concern of concerns) if (!isLoss(concern)) run.command.work.warn(concernText(concern));
  return concerns.filter(isLoss).map(concernText);
}

const subjectOf = ({ stage, set, command, isWholeNamespace }: Run) => ({
  from: join(stage.directory, 'backups'),
  set: isWholeNamespace ? `namespace/${namespace}` : `${set.kind.toLowerCase()}/db`,
  minReadyMs: 1,
  ...command.work,
});

const backingUp =
  (withoutSnapshots: boolean): Column =>
  async (run) => {
    const { from: to, ...subject } = subjectOf(run);
    const { leftOut } = await backup(run.command.cluster, { to, withoutSnapshots, ...subject });
    return leftOut.map(({ reason }) => `partial: ${reason}`);
  };

const restoring =
  (options: Partial<RestoreOptions>): Column =>
  async (run) => {
    await restore(run.command.cluster, { ...subjectOf(run), ...options });
  };

/** The plan takes the same precautions as the restore, and copies no volume. */
const planning =
  (options: Partial<RestoreOptions>): Column =>
  async (run) => {
    await planRestore(run.command.cluster, { ...subjectOf(run), ...options });
  };

function podOperations({ sites, command }: Run): PodOperations {
  const siteOf = ({ name }: { name: string }) => sites[name === 'a' ? 0 : 1];
  return {
    fence: async () => true,
    checkAdmission: async () => {},
    tryOut: async () => {},
    runHook: async () => {},
    hasOwnFiles: (_, search) => hasOwnFilesOnPvc(command.cluster, search, command.work),
    gateOf: () => new StopGate(command.cluster, 'move', command.work),
    open: async ({ claims, from, to }) => ({
      look: async (claim) => judgeEmptiness(claim, undefined),
      allow() {},
      close: async () => {},
      async pass() {
        for (const name of claims.map(nameOf)) {
          const target = await siteOf(to.site).directoryOf(namespace, name);
          rmSync(target, { recursive: true });
          cpSync(await siteOf(from.site).directoryOf(namespace, name), target, { recursive: true });
        }
        return { totalBytes: 0, sentBytes: 0, isQuiet: true };
      },
    }),
  };
}

const moving =
  (isBack: boolean): Column =>
  async (run) => {
    const { stage, sites, set, command } = run;
    const { time } = stage;
    const target = new Command({ ...optionsOf(sites[isBack ? 0 : 1]), time, outage: undefined });
    const from = { name: isBack ? 'b' : 'a', client: command.cluster.client };
    const to = { name: isBack ? 'a' : 'b', client: target.cluster.client };
    await move(
      { from, to, name: { kind: set.kind, namespace, name: 'db' }, isBack },
      {
        ...command.work,
        operations: podOperations(run),
        clock: systemClock,
        mover: from.name,
        isAtOnce: run.isAtOnce,
        timeoutMs: 600_000,
        tell: () => {},
      },
    );
  };

const COLUMNS = {
  async lint({ manifests, command }) {
    const { findings } = lintObjects({ previous: manifests, current: manifests });
    const ofData = findings.filter(({ rule }) => rule === 'data-not-on-pvc');
    for (const { message } of ofData) command.work.warn(message);
    return findings.filter(({ severity }) => severity === 'error').map(({ message }) => message);
  },
  async apply(run) {
    const edited = structuredClone(run.manifests);
    Object.assign(edited.find(isSet)!.spec!.template.spec!, { terminationGracePeriodSeconds: 21 });
    const review = await reviewApply(run.command.cluster, edited, run.stage.time);
    return [...review.refused.map(({ reason }) => reason), ...risksOf(review, run)];
  },
  async scale(run) {
    const change = { object: run.set, from: run.set.spec?.replicas ?? 1, to: 0 };
    return risksOf(await reviewScaling(run.command.cluster, [change], run.stage.time), run);
  },
  async restart(run) {
    const change = { live: run.set, wanted: withPatch(run.set, restartPatch('now')) };
    return risksOf(await reviewChange(run.command.cluster, change, run.stage.time), run);
  },
  async 'delete-pod'(run) {
    const pods = membersOn(run.sites[0]).slice(0, 1);
    return risksOf(await reviewDeletion(run.command.cluster, pods, { orphans: false }), run);
  },
  async expand({ set, sites, command: { cluster, work } }) {
    const volume = set.spec?.volumeClaimTemplates?.[0]?.metadata?.name;
    if (volume === undefined) return [];
    await sites[0].patch(CLASS, { allowVolumeExpansion: true });
    const request = { kind: set.kind as 'StatefulSet', namespace, name: 'db', size: '1Ti', volume };
    const options = { ...work, client: cluster.client, clock: systemClock, timeoutMs: 60_000 };
    const { problems } = await expand(request, { ...options, isDryRun: true, report: () => {} });
    return problems.map(({ message }) => message);
  },
  snapshot: backingUp(false),
  'without-snapshots': backingUp(true),
  verify: async (run) => {
    await verifyBackup(run.command.cluster, { ...subjectOf(run), withoutIsolation: true });
  },
  'in-place': (run) =>
    restoring({ inPlace: true })(
      run.restoresOnlySet ? { ...run, isWholeNamespace: undefined } : run,
    ),
  'new-name': (run) => planning({ newName: 'copy' })({ ...run, isWholeNamespace: undefined }),
  isolated: planning({ newNamespace: 'rehearsal', isolated: true }),
  'new-namespace': restoring({ newNamespace: 'staging' }),
  refresh: planning({ newNamespace: 'staging', inPlace: true }),
  move: moving(false),
  'move-back': moving(true),
} satisfies Record<string, Column>;

export type ColumnName = keyof typeof COLUMNS;
export const COLUMN_NAMES = Object.keys(COLUMNS) as ColumnName[];

const membersOn = ({ pods }: Site): Pod[] =>
  pods.filter(({ metadata }) => metadata.namespace === namespace && /^db-\d$/.test(metadata.name!));

/** Does what the servers would: each has a start time, and has since written a file of its kind. */
async function runServers(site: Site, { empty, writesOnlyDump }: Application): Promise<void> {
  for (const pod of membersOn(site).filter(({ status }) => status?.phase === 'Running')) {
    const state = { running: { startedAt: '2020-01-01T00:00:00Z' } };
    const containerStatuses = pod.status?.containerStatuses?.map((status) => ({
      ...status,
      state,
    }));
    await site.patch(pod, { status: { containerStatuses } }, '/status');
    const [pattern = 'rows'] = serversOfPod(pod.spec!).at(-1)?.database.files?.names ?? [];
    for (const claim of claimNames(pod).filter((name) => !empty?.test(name))) {
      const directory = await site.directoryOf(namespace, claim);
      const file = join(directory, pattern.replaceAll('*', 'a'));
      if (!existsSync(file)) writeFileSync(file, 'rows');
      if (pattern === '*.rdb' && !writesOnlyDump) writeFileSync(join(directory, 'a.aof'), 'rows');
    }
  }
}

async function writeFiles(site: Site, { files = {} }: Application): Promise<void> {
  for (const [claim, texts] of Object.entries(files))
    for (const [name, text] of Object.entries(texts))
      writeFileSync(join(await site.directoryOf(namespace, claim), name), text);
}

/** Runs the columns one after another on one application. */
export async function outcomesOf(
  application: Application,
  columns: readonly ColumnName[],
): Promise<Map<ColumnName, Outcome>> {
  const stage = new Stage(1, { isScripted: true });
  const sites = [await stage.startSite('a', 1), await stage.startSite('b', 2)] as const;
  const manifests = application.manifests.map(placed);
  const outcomes = new Map<ColumnName, Outcome>();
  const admit = ({ method, path }: TransportRequest) => {
    if (application.lacksGroupSnapshots && method === 'POST' && path.includes('groupsnapshots'))
      throw statusError('Forbidden', 'not for this user');
  };
  const { violation } = await stage.play(async () => {
    if (application.runtime) await setRuntime(sites[0], application.runtime);
    for (const object of manifests) await sites[0].create(object);
    if (application.inStaging)
      await sites[0].create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'staging' } });
    for (const object of application.inStaging ?? [])
      await sites[0].create({ ...object, metadata: { ...object.metadata, namespace: 'staging' } });
    for (const object of application.elsewhere ?? []) await sites[1].create(placed(object));
    for (const column of columns) {
      const site = sites[column === 'move-back' ? 1 : 0];
      const edits = column === 'move-back' ? application.editedAbroad : undefined;
      for (const object of edits ?? []) await site.apply(placed(object));
      if (column === 'in-place' && application.upgradedTo) {
        const upgraded = structuredClone(application.manifests.find(isSet)!);
        upgraded.spec!.template.spec!.containers[0]!.image = application.upgradedTo;
        await site.apply(placed(upgraded));
      }
      await stage.time.pass(2000);
      await runServers(site, application);
      if (column === columns[0]) await writeFiles(site, application);
      if (application.losesAccount && column === columns[0])
        await site.client.resource(serviceAccounts).delete({ namespace, name: 'db' });
      const set = (await site.get(manifests.find(isSet)!)) as AnySet;
      await stage.command(column, { ...optionsOf(site), admit }, async (command) => {
        const call: Column = COLUMNS[column];
        const reasons = await call({ ...application, stage, sites, manifests, set, command }).catch(
          (error: unknown) => [errorMessage(error)],
        );
        outcomes.set(column, { refusal: reasons?.[0], warnings: command.warnings });
      });
    }
  });
  if (violation) throw new Error(violation.message);
  return outcomes;
}
