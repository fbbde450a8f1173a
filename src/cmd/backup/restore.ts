// `ordinal restore`: prints what was restored, or what would be.
import { openCluster } from '../../cluster/host/connection/open-cluster.ts';
import { keyOf } from '../../core/api/meta/object.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import { countWithNoun } from '../../core/base/pure/text.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import { commandWriter } from '../../core/shell/command-writer.ts';
import { isRunByDashboard, tellDashboard } from '../../core/shell/dashboard-channel.ts';
import { abbreviatedList } from '../../core/volume-copy/plan/tar-messages.ts';
import type { RestoreResult } from '../../tools/backup/restore/creation/restore-result.ts';
import { type CopyIsolation } from '../../tools/backup/restore/isolated/isolate-copy.ts';
import { MESH_KEYS } from '../../tools/backup/restore/isolated/without-mesh.ts';
import { isForCopy, type RestoreDecision } from '../../tools/backup/restore/plan/decide-restore.ts';
import { requestOf } from '../../tools/backup/restore/plan/restore-request.ts';
import type {
  PreviousDataOptions,
  ReplacedData,
  RestoreOptions,
} from '../../tools/backup/restore/request/restore-options.ts';
import {
  previewRestore,
  type PreviewedObject,
} from '../../tools/backup/restore/restore-preview.ts';
import { decideAndRestore } from '../../tools/backup/restore/restore.ts';
import { refuseRemoteTarget } from '../../tools/backup/storage/mistaken-target.ts';
import { announceChange } from '../chosen-cluster.ts';
import { userConfirmation } from '../confirm.ts';
import { errorText } from '../error-text.ts';
import { tableText, printJson, printUntrusted as print } from '../print-untrusted.ts';
import { warn } from '../until-interrupted.ts';
import { withLiveData, type LiveData } from './live-data.ts';
import { backupReadOptionsOf, type SourceOptions } from './source-options.ts';

export interface RestoreCommandOptions
  extends
    SourceOptions,
    Pick<RestoreOptions, 'newName' | 'newNamespace' | 'ordinal' | 'image' | 'ignorePlacement'>,
    Pick<RestoreOptions, 'inPlace' | 'allowFailed' | 'suspend' | 'storageClass'>,
    Pick<RestoreOptions, 'excludeNamespace' | 'excludeKind' | 'isolated' | 'mayReachOriginal'>,
    Pick<RestoreOptions, 'allowDataLoss'>,
    PreviousDataOptions {
  readonly abort?: boolean;
  readonly dryRun?: boolean;
}

export async function restoreFrom(
  from: string,
  set: string | undefined,
  options: RestoreCommandOptions,
): Promise<void> {
  const { extent, target } = requestOf(options);
  if (
    extent.of === 'missing' &&
    (options.previousTo || options.keepPrevious || options.discardPrevious)
  ) {
    const message =
      '--previous-to, --keep-previous and --discard-previous are options of --in-place and --ordinal';
    throw new OrdinalError('ORD_RESTORE_IN_PLACE', message);
  }
  if (options.previousTo) refuseRemoteTarget(options.previousTo, warn);
  const cluster = openCluster(options);
  const wanted = backupReadOptionsOf(from, set, options);
  if (options.dryRun) return await printPlan(cluster, wanted);
  const into = target?.namespace ? ` into namespace ${target.namespace}` : '';
  announceChange(`restoring ${set ?? 'the backup'}${into}`, cluster);
  const write = commandWriter(options);
  let replaced: { source: string; undo: readonly string[] } | undefined;
  const onReplaced = ({ source, undo }: ReplacedData) => {
    tellDashboard({ undo });
    replaced = { source, undo: undo.map((args) => write.command({ program: 'ordinal', args })) };
  };
  const undoText = () =>
    replaced
      ? `The replaced data is kept. To undo this restore, run:\n  ${replaced.undo.join('\n  ')}\n`
      : '';
  const confirm = userConfirmation(wanted.signal);
  let data: LiveData | undefined = extent.of === 'missing' ? undefined : 'present';
  const { decision, result } = await decideAndRestore(cluster, {
    ...wanted,
    onReplaced,
    onData: (state) => (data &&= state),
    confirm,
  }).catch((cause: unknown) => {
    const error = withLiveData(cause, data);
    if (!replaced) throw error;
    // The undo command is what the user needs next, so it comes last.
    process.stderr.write(errorText(error) + undoText());
    return process.exit(1);
  });
  const { backup, member, made, kept, volumes } = result;
  if (!decision) return printObject(result, options);
  if (!result.hasWritten && !result.leftRunning) {
    const message = `nothing was restored from ${backup}: all its objects and PVCs already exist`;
    const action = isForCopy(decision)
      ? (result.toRefresh ?? 'for a fresh copy, delete this one or choose another name')
      : 'to replace the data of a running application, use --in-place';
    throw new OrdinalError('ORD_RESTORE_NOTHING', message, { action });
  }
  const isolation = result.isolation && withWrittenCommands(result.isolation, options);
  if (options.output === 'json') return printJson({ ...result, isolation, replaced });
  if (!result.hasWritten) return print(`there was no data to replace from backup ${backup}\n`);
  const older = result.olderBackups
    ? `, and some namespaces from ${abbreviatedList(result.olderBackups)}`
    : '';
  const existing = kept === 0 ? '' : `; ${kept} already existed`;
  const what =
    member === undefined
      ? `${countWithNoun(made, 'object')} and ${countWithNoun(volumes, 'volume')}`
      : `the data of ${member}${made === 0 ? '' : ` and ${countWithNoun(made, 'missing object')}`}`;
  print(`restored ${what} from backup ${backup}${older}${existing}\n${undoText()}`);
  if (isolation) print(isolationText(isolation));
  if (member === undefined) print(readinessText(decision, options));
  printToApplyAgain(result);
}

function printToApplyAgain(result: RestoreResult): void {
  if (result.toApplyAgain.length === 0) return;
  print(
    'The namespace also had these, which were not restored. Apply them again, with the Secrets and permissions that they need:\n',
  );
  for (const line of result.toApplyAgain) print(`  ${line}\n`);
}

function printObject(result: RestoreResult, { output }: RestoreCommandOptions): void {
  const { backup, object, existing } = result;
  if (!result.hasWritten) {
    const message = `nothing was restored from ${backup}: ${object} ${existing?.state ?? 'exists'}`;
    throw new OrdinalError('ORD_RESTORE_NOTHING', message, existing && { action: existing.advice });
  }
  if (output === 'json') printJson(result);
  else print(`restored ${object} from backup ${backup}\n`);
}

function kubectlCommand(options: RestoreCommandOptions, ...args: string[]): string {
  return commandWriter(options).command({ program: 'kubectl', args });
}

function readinessText(
  { to: { namespace } }: RestoreDecision,
  options: RestoreCommandOptions,
): string {
  const where = namespace ? ['-n', namespace] : ['--all-namespaces'];
  const command = kubectlCommand(options, 'get', 'pods', ...where);
  return `The restore has not waited for the pods. To see whether they are ready, run: ${command}\n`;
}

function withWrittenCommands(isolation: CopyIsolation, options: RestoreCommandOptions) {
  // The writer recognizes a command by its indentation.
  const written = (line: string) => commandWriter(options).message(`  ${line}`).trimStart();
  return {
    ...isolation,
    lift: written(isolation.lift),
    rejoinMesh: (isolation.rejoinMesh ?? []).map(written),
    cleanUp: (isolation.cleanUp ?? []).map(written),
  };
}

function isolationText(isolation: CopyIsolation): string {
  const { namespace, notIsolated, lift, reachIfLifted, rejoinMesh = [], cleanUp = [] } = isolation;
  const lines = [
    `NetworkPolicies let the pods of namespace ${namespace} reach only each other and DNS.`,
    ...notIsolated.map((reason) => `Not isolated: ${reason}.`),
    'Applying manifests or a Helm chart to the copy can end the isolation, because their NetworkPolicies, CronJobs and writable mounts return.',
    'Do not delete its pods with --force, because some network plugins stop blocking such a pod before it has stopped.',
    "Without the isolation, the copy can use the original's credentials and change its data.",
    ...reachIfLifted.map((reason) => `Would then reach the original: ${reason}.`),
    'To lift the isolation anyway, run:',
    `  ${lift}`,
    `The copy opts out of service meshes. To opt in again after that, remove ${MESH_KEYS.join(', ')} from the labels and annotations of its pod templates${rejoinMesh.length > 0 ? ", or return to the original's values with:" : '.'}`,
    ...rejoinMesh.map((line) => `  ${line}`),
    'A rehearsal does not need that. It normally ends by deleting the workloads, so that no pod outlives the NetworkPolicies, and then the namespace with all that is in it:',
    ...cleanUp.map((line) => `  ${line}`),
  ];
  return `${lines.join('\n')}\n`;
}

async function printPlan(
  cluster: OpenCluster,
  options: RestoreOptions & SourceOptions,
): Promise<void> {
  // A dry run asks no terminal. The dashboard collects the questions for its preview.
  const confirm = isRunByDashboard() ? userConfirmation() : undefined;
  const { backup, decision, objects: planned } = await previewRestore(cluster, options, confirm);
  const write = commandWriter(options);
  const objects = planned.map((object) => ({ ...object, remark: write.message(object.remark) }));
  if (options.output === 'json') {
    // Only names are printed, because the objects include Secrets.
    const named = objects.map(({ object: { kind, metadata }, ...rest }) => ({
      kind,
      namespace: metadata.namespace,
      name: metadata.name,
      ...rest,
    }));
    return printJson({ backup, objects: named });
  }
  const row = ({ object, action, isClusterScoped, remark }: PreviewedObject) => {
    const scope = isClusterScoped ? 'cluster-scoped' : 'namespaced';
    return [action, object.kind, keyOf(object), scope, remark];
  };
  print(tableText([['ACTION', 'KIND', 'NAME', 'SCOPE', 'REMARK'], ...objects.map(row)]));
  const created = objects.filter(({ action }) => action === 'create');
  const wide = created.filter(({ isClusterScoped }) => isClusterScoped);
  if (objects.some(({ action }) => action === 'conflict')) {
    print(`\nA restore of ${backup} would be refused, because it never overwrites a PVC.\n`);
  } else if (decision && decision.extent.of !== 'missing') {
    const secrets = objects.filter(({ object }) => object.kind === 'Secret').length;
    const volumes = countWithNoun(objects.length - created.length - secrets, 'volume');
    const passwords = secrets > 0 ? `, and passwords in ${countWithNoun(secrets, 'Secret')}` : '';
    print(`\nA restore of ${backup} would overwrite ${volumes}${passwords}.\n`);
  } else
    print(`\nA restore of ${backup} would create ${countWithNoun(created.length, 'object')}.\n`);
  if (wide.length === 0) return;
  print('These are cluster-scoped, and affect the whole cluster:\n');
  for (const { object } of wide) print(`  ${object.kind} ${keyOf(object)}\n`);
}
