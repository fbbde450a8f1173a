// `ordinal delete`: deletes objects as kubectl does, and says what happens to their data.
import { matches, parseLabelSelector } from '../../core/api/meta/labels.ts';
import {
  nameOf,
  namespacedName,
  namespaceOf,
  uidOf,
  type KubernetesObject,
} from '../../core/api/meta/object.ts';
import {
  ignoring,
  isNotFound,
  isNotFoundOrForbidden,
  type StatusError,
} from '../../core/api/meta/status-error.ts';
import { ordinalSets } from '../../core/api/ordinal/any-set.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { commandOf, quotedCommand } from '../../core/base/pure/command.ts';
import type { Client } from '../../core/client/client.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { poll } from '../../core/client/poll.ts';
import { commandWriter } from '../../core/shell/command-writer.ts';
import { deleteObject } from '../../core/volume-guard/guard.ts';
import { kindAndNameOf } from '../../tools/lint/plan/object-names.ts';
import { readClaimHolders } from '../../tools/objects/claim-holders.ts';
import { reviewDeletion } from '../../tools/objects/review-deletion.ts';
import {
  argumentError,
  passingRefusalsTo,
  qualifiedKind,
  readSelected,
  selectByArguments,
  selectByManifests,
  type SelectedObject,
  type Selection,
} from '../../tools/objects/select-objects.ts';
import { readGivenManifests } from '../apply/given-manifests.ts';
import { announceChange } from '../chosen-cluster.ts';
import { reachCluster } from '../reach-cluster.ts';
import { confirmRisks, printKeptClaims, type DataLossOptions } from './about-data.ts';
import { printLine, printNote, reportRefusal } from './output.ts';

const POLICIES = { background: 'Background', foreground: 'Foreground', orphan: 'Orphan' } as const;

export interface DeleteCommandOptions extends DataLossOptions {
  readonly filename?: readonly string[];
  readonly selector?: string;
  readonly all?: boolean;
  readonly cascade: keyof typeof POLICIES;
  readonly wait: boolean;
  readonly ignoreNotFound?: boolean;
}

/** After this time, the command says what it waits for. */
const QUIET_MS = 3000;
/** In addition to a pod's grace period. */
const WAIT_MS = 600_000;

export async function deleteObjects(
  words: readonly string[],
  options: DeleteCommandOptions,
): Promise<void> {
  const cluster = await reachCluster(options);
  const { client } = cluster;
  announceChange('deleting', cluster);
  const onError = (error: StatusError) => {
    if (!options.ignoreNotFound || !isNotFound(error)) reportRefusal(error);
  };
  const selections = await select(cluster, { ...options, words }, onError);
  const found = await readSelected(client, selections, onError);
  await tellOfConvertedSets(client, selections, options);
  if (found.length === 0) {
    if ((options.selector || options.all) && !process.exitCode)
      await printLine('No resources found');
    return;
  }
  const orphans = options.cascade === 'orphan';
  const targets = found.map(({ object }) => object);
  const review = await reviewDeletion(cluster, targets, { orphans });
  const deletion = {
    reason: await confirmRisks(review, options),
    propagationPolicy: POLICIES[options.cascade],
  };
  const deleted: SelectedObject[] = [];
  const deleteOne = async ({ resource, object }: SelectedObject) => {
    await deleteObject(client.resource(resource), object, deletion);
    deleted.push({ resource, object });
    const place = resource.namespaced ? ` from ${namespaceOf(object)} namespace` : '';
    await printLine(`${qualifiedKind(resource)} "${nameOf(object)}" deleted${place}`);
  };
  for (const object of found) await deleteOne(object).catch(passingRefusalsTo(onError));
  // After a refusal, the advice could be about the PVCs of a set that still runs.
  // Orphaned pods still use their PVCs, and their set is usually created again.
  if (deleted.length === found.length && !orphans) printKeptClaims(review, options);
  for (const object of options.wait ? deleted : []) await untilGone(client, object, options);
}

async function select(
  cluster: OpenCluster,
  {
    words,
    filename,
    selector = '',
    all = false,
    namespace,
  }: DeleteCommandOptions & { words: readonly string[] },
  onError: (error: StatusError) => void,
) {
  if (!filename) {
    const selections = await selectByArguments(cluster, words, { selector, isChange: true });
    if (all && selections.some(({ name }) => name))
      throw argumentError('a name cannot be combined with --all', 'omit one of the two');
    if (all || selector.trim() !== '' || selections.every(({ name }) => name)) return selections;
    throw argumentError('no name was given', 'name the objects, or select them with -l or --all');
  }
  if (words.length > 0)
    throw argumentError('-f cannot be combined with types or names', 'repeat -f for each file');
  const wanted = parseLabelSelector(selector);
  const manifests = readGivenManifests(filename)
    .flatMap(({ objects }) => objects)
    .filter(({ metadata }) => matches(wanted, metadata.labels ?? {}));
  const selections = await selectByManifests(cluster, manifests, onError);
  const other = selections.find(
    (selection) => namespace && !['', namespace].includes(selection.namespace),
  );
  if (!other) return selections;
  throw argumentError(
    `${qualifiedKind(other.resource)}/${other.name} is in the namespace ${other.namespace}, not in ${namespace}; nothing was deleted`,
    'omit --namespace, or remove the namespace from the manifest',
  );
}

/**
 * After `ordinal adopt`, a manifest still names the StatefulSet that the OrdinalSet has replaced.
 */
async function tellOfConvertedSets(
  client: Client,
  selections: readonly Selection[],
  options: DeleteCommandOptions,
): Promise<void> {
  for (const { resource, namespace, name } of selections) {
    if (resource.kind !== 'StatefulSet' || resource.group !== 'apps' || !name) continue;
    const other = await client
      .resource(ordinalSets)
      .get({ namespace, name })
      .catch(ignoring(isNotFoundOrForbidden));
    if (!other) continue;
    const deletion = commandOf('ordinal', 'delete', `ordinalset/${name}`, '-n', namespace);
    printNote(`ordinalset/${name} remains, because it is not a StatefulSet. To delete it:`);
    printNote(`  ${commandWriter(options).command(deletion)}`);
  }
}

const HOLDS: Readonly<Record<string, string>> = {
  PersistentVolumeClaim: 'it stays for as long as a pod mounts it',
  PersistentVolume: 'it stays for as long as its PVC exists',
  Namespace: 'its objects are deleted first',
  Pod: 'its containers are stopping',
};

async function tellOfHolders(
  client: Client,
  claim: KubernetesObject,
  options: DeleteCommandOptions,
): Promise<void> {
  for (const holder of await readClaimHolders(client, claim)) {
    const deletion = commandOf('ordinal', 'delete', holder, '-n', namespaceOf(claim));
    printNote(
      `${holder} still uses it. To delete that too, and with it the data of this PVC, press Ctrl-C, and run and confirm this:`,
    );
    printNote(`  ${commandWriter(options).command(deletion)}`);
  }
}

/** A set recreates a pod under the same name, so this goes by the UID. */
async function untilGone(
  client: Client,
  { resource, object }: SelectedObject,
  options: DeleteCommandOptions,
): Promise<void> {
  const remainsAfter = async (timeoutMs: number) => {
    const look = () =>
      client.resource(resource).get(namespacedName(object)).catch(ignoring(isNotFound));
    const { last, timedOut } = await poll(look, (live) => !live || uidOf(live) !== uidOf(object), {
      timeoutMs,
    });
    return timedOut ? last : undefined;
  };
  const live = await remainsAfter(QUIET_MS);
  if (!live) return;
  const { finalizers = [], deletionGracePeriodSeconds = 0 } = live.metadata;
  const cause = HOLDS[object.kind] ?? `it has the finalizers ${finalizers.join(', ')}`;
  printNote(`waiting until ${kindAndNameOf(object)} is gone: ${cause}`);
  if (object.kind === 'PersistentVolumeClaim') await tellOfHolders(client, object, options);
  if (!(await remainsAfter(WAIT_MS + deletionGracePeriodSeconds * 1000))) return;
  const namespace = object.kind === 'Namespace' ? nameOf(object) : namespaceOf(object);
  const why = quotedCommand('ordinal', 'why', ...(namespace ? ['-n', namespace] : ['-A']));
  throw new OrdinalError('ORD_TIMEOUT', `${kindAndNameOf(object)} still exists: ${cause}`, {
    action: `its deletion continues; see ${why}`,
  });
}
