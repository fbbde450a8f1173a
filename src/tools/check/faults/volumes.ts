// The faults that return a member with other data than it had: none, old or damaged.
import { damageFile } from '../../../cluster/faults/damage-file.ts';
import { replaceVolumes } from '../../../cluster/faults/replace-volume.ts';
import { nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { isNotFound } from '../../../core/api/meta/status-error.ts';
import { volumeSnapshots } from '../../../core/api/snapshot/snapshot-resources.ts';
import { listStoredFiles } from '../observe/member-files.ts';
import { allMembers } from '../plan/application-state.ts';
import { filesToDamage } from '../plan/file-changes.ts';
import { lastSnapshotsOf } from '../plan/run-state.ts';
import { CLIENT_LABELS, claimsOf, type CheckedMember } from '../plan/subject.ts';
import { RunSkippedError, type Run } from '../run/run.ts';
import { breakAll, NotApplicable, podTarget, type Fault } from './fault.ts';
import { skipForMissingSandbox } from './machine-limits.ts';
import { kill } from './processes.ts';

function withVolumes(members: readonly CheckedMember[], names: string): readonly CheckedMember[] {
  if (members.some(({ pod }) => claimsOf(pod).length === 0))
    throw new NotApplicable(`${names} has no PVC`);
  return members;
}

async function replace(
  run: Run,
  { pod }: CheckedMember,
  snapshots?: ReadonlyMap<string, string>,
): Promise<void> {
  // The member is frozen, because a real disk failure leaves it no time to hand over. Where
  // freezing is not possible, it gets a grace period of one second.
  if (run.application.cluster.namespace === undefined)
    await breakAll(run, [podTarget(pod)], 'freeze').catch(() => {});
  const replacements = claimsOf(pod).map((claim) => ({ claim, snapshot: snapshots?.get(claim) }));
  await replaceVolumes(run.client, namespaceOf(pod), replacements);
  await run.confirm(
    `pod ${nameOf(pod)} still exists`,
    async () => (await run.reread(pod)) === undefined,
  );
}

export const emptyDisk: Fault = async (run, { members, names, begin }) => {
  const own = withVolumes(members, names);
  begin(`empty the volumes of ${names}`, `${names} had returned with an empty volume`);
  await Promise.all(own.map((member) => replace(run, member)));
  return undefined;
};

export const snapshot: Fault = async (run, { members, names }) => {
  const api = run.client.resource(volumeSnapshots);
  run.step(`take a snapshot of ${names}`);
  const byClaim: Record<string, string> = {};
  for (const { pod } of withVolumes(members, names)) {
    for (const claim of claimsOf(pod)) {
      const namespace = namespaceOf(pod);
      const created = await api
        .create({
          apiVersion: 'snapshot.storage.k8s.io/v1',
          kind: 'VolumeSnapshot',
          metadata: { namespace, generateName: 'ordinal-check-' },
          spec: { source: { persistentVolumeClaimName: claim } },
        })
        .catch((error: unknown) => {
          throw isNotFound(error)
            ? new RunSkippedError('the cluster has no VolumeSnapshots')
            : error;
        });
      const read = () => api.get({ namespace, name: nameOf(created) });
      if (!(await run.until(async () => (await read()).status?.readyToUse === true))) {
        throw new Error(
          `the snapshot of PVC ${claim} failed: ${(await read()).status?.error?.message ?? 'it did not become ready'}`,
        );
      }
      byClaim[claim] = nameOf(created);
    }
  }
  run.record({ kind: 'snapshots', byClaim });
  return undefined;
};

/** Targets the members of the last `snapshot`, whatever their roles are by now. */
export const staleDiskFault: Fault = async (run, { begin }) => {
  const snapshots = lastSnapshotsOf(run);
  const hasSnapshot = ({ pod }: CheckedMember) =>
    claimsOf(pod).some((claim) => snapshots.has(claim));
  const members = allMembers(await run.application.read()).filter(hasSnapshot);
  if (members.length === 0) throw new NotApplicable('no snapshot was taken');
  const names = members.map(({ name }) => name).join(', ');
  begin(`return ${names} to its snapshot`, `${names} had returned with an old volume`, members);
  await Promise.all(members.map((member) => replace(run, member, snapshots)));
  return undefined;
};

export const fileDamageFault =
  (how: 'truncate' | 'flip-bit'): Fault =>
  async (run, { members, names, step, begin }) => {
    const [member] = withVolumes(members, names);
    const listing = (await listStoredFiles(run.application)).members.find(
      (memberFiles) => memberFiles.member === member?.name,
    );
    if (!member || !listing?.files)
      throw await skipForMissingSandbox(run, 'this cluster cannot list the files of a pod');
    const earlier = run.events
      .find((event) => event.kind === 'files')
      ?.members.find((memberFiles) => memberFiles.member === member.name);
    const files = filesToDamage(earlier, listing);
    const file = files[step.file ?? 0] ?? files[0];
    if (!file) throw new Error(`the fault had no effect: ${member.name} has no data file`);
    const text = how === 'truncate' ? `truncate ${file.path}` : `flip a bit in ${file.path}`;
    begin(`${text} of ${member.name}`, `${file.path} of ${member.name} was damaged`, [member]);
    // A running server would write over the damage, or never read it.
    await breakAll(run, [podTarget(member.pod)], 'freeze');
    const { claim } = file.mount;
    const place = {
      namespace: namespaceOf(member.pod),
      claim,
      file: file.key.slice(claim.length + 1),
    };
    // Damage the part of the file that already existed in the earlier listing, because a server
    // would repair recent data from its journal.
    const withinBytes = earlier?.files?.find(({ path }) => path === file.path)?.size || undefined;
    await damageFile(run.client, { ...place, how, withinBytes, labels: CLIENT_LABELS });
    run.record({ kind: 'damaged', member: member.name });
    await kill(run, [member]);
    return undefined;
  };
