// The scenario `restart` deletes each pod in turn. It also judges what needs no knowledge of the
// application: whether its containers stop on SIGTERM, and whether its data is on its PVCs.
import type { Pod } from '../../api/generated/types.ts';
import { formatBytes } from '../../api/meta/byte-size.ts';
import { keyOf, nameOf, uidOf } from '../../api/meta/object.ts';
import type { WrittenFile, WrittenFiles } from '../../api/ordinal/written-files.ts';
import { systemClock } from '../../base/clock.ts';
import { parseTime } from '../../base/pure/time.ts';
import { GRACE_MS_MAX } from '../application.ts';
import { dataOutsideClaims } from '../plan/data-files.ts';
import { setKeyOf, type Trial } from '../trial.ts';

const KILLED = 137;
const FILES_SHOWN = 5;
const STORAGE_NAMES = {
  container: "the container's own file system",
  emptyDir: 'an emptyDir',
  imageVolume: 'a VOLUME of the image',
  claim: 'a PVC',
};

export async function restart(trial: Trial): Promise<void> {
  const members = await trial.application.members();
  await judgeFiles(trial, members);
  const judged = new Set<string>();
  for (const pod of members.toReversed()) {
    trial.step(`delete pod ${nameOf(pod)}`);
    const killed = await stopPod(trial, pod);
    if (killed.length > 0 && !judged.has(setKeyOf(pod))) {
      judged.add(setKeyOf(pod));
      await reportKilled(trial, pod, killed);
    }
    await trial.untilReady(`pod ${nameOf(pod)} was deleted`);
  }
}

const graceSecondsOf = (pod: Pod) => pod.spec?.terminationGracePeriodSeconds ?? 30;

/** Deletes a pod, and returns the containers that were still running when its time was up. */
export async function stopPod(trial: Trial, pod: Pod): Promise<string[]> {
  const startMs = systemClock.now();
  const graceMs = 1000 * graceSecondsOf(pod);
  const isGone = async () => (await trial.reread(pod)) === undefined;
  await trial.deletePod(pod);
  const hasEnded = await trial.until(isGone, Math.min(graceMs, GRACE_MS_MAX) + 5000);
  const wasLate = !hasEnded || systemClock.now() - startMs >= graceMs;
  if (!hasEnded) {
    await trial.deletePod(pod, 1);
    await trial.until(isGone);
  }
  // A grace period of 0 asks for SIGKILL.
  if (!wasLate || graceMs === 0) return [];
  const last = trial.lastSeen.get(uidOf(pod));
  if (!last) throw new Error(`the watch of pods did not report how ${nameOf(pod)} ended`);
  return (last.status?.containerStatuses ?? [])
    .filter(({ state }) => state?.terminated?.exitCode === KILLED)
    .map(({ name }) => name);
}

async function reportKilled(trial: Trial, pod: Pod, killed: readonly string[]): Promise<void> {
  const { containers = [] } = pod.spec ?? {};
  if (containers.every(({ name, lifecycle }) => killed.includes(name) && !lifecycle?.preStop)) {
    trial.setting.deafSets.add(setKeyOf(pod));
  }
  const seconds = Math.min(graceSecondsOf(pod), GRACE_MS_MAX / 1000);
  await trial.fail({
    reason: 'sigterm-ignored',
    message: `Pod ${nameOf(pod)} did not stop on SIGTERM, and was killed after ${seconds}s.`,
    evidence: killed.map((name) => `container ${name} ended with exit code ${KILLED} (SIGKILL)`),
  });
}

async function judgeFiles(trial: Trial, members: readonly Pod[]): Promise<void> {
  const judged = new Set<string>();
  for (const pod of members) {
    if (judged.has(setKeyOf(pod))) continue;
    const files = await readFiles(trial, pod);
    if (!files) {
      trial.notes.push(
        'This cluster cannot list the files of a pod, so data outside the PVCs would not be found.',
      );
      return;
    }
    const outside = dataOutsideClaims({
      files,
      startedMs: startedMsOf(pod),
      claimPaths: claimPathsOf(pod),
      settings: settingsOf(pod),
      notData: trial.setting.options.notData ?? [],
    }).sort((left, right) => right.size - left.size);
    if (outside.length === 0) continue;
    judged.add(setKeyOf(pod));
    const stored = files.filter(({ storage }) => storage === 'claim').length;
    const more = outside.length - FILES_SHOWN;
    const claims = claimPathsOf(pod).join(', ');
    await trial.fail({
      reason: 'data-outside-pvc',
      message: `Pod ${nameOf(pod)} keeps data outside its PVCs, where it is deleted with the pod.`,
      evidence: [
        ...outside
          .slice(0, FILES_SHOWN)
          .map(
            (file) =>
              `${file.path} (${formatBytes(file.size)}) is on ${STORAGE_NAMES[file.storage]}`,
          ),
        ...(more > 0 ? [`${more} more files are not shown`] : []),
        claims === ''
          ? 'the pod mounts no PVC'
          : `its PVCs are mounted at ${claims}, and have ${stored} files`,
      ],
    });
  }
}

async function readFiles(trial: Trial, pod: Pod): Promise<WrittenFile[] | undefined> {
  const path = `/api/v1/nodes/${pod.spec?.nodeName}/proxy/writtenFiles/${keyOf(pod)}`;
  const answer = await trial.client.transport.request({ method: 'GET', path }).catch(() => {});
  const { containers } = (answer ?? {}) as Partial<WrittenFiles>;
  if (!containers) return undefined;
  const files = containers.flatMap((container) => container.files);
  return [...new Map(files.map((file) => [file.path, file])).values()];
}

function settingsOf({ spec }: Pod): string[] {
  return (spec?.containers ?? []).flatMap(({ command = [], args = [], env = [] }) => [
    ...command,
    ...args,
    ...env.flatMap(({ value }) => value ?? []),
  ]);
}

function startedMsOf(pod: Pod): number {
  const times = (pod.status?.containerStatuses ?? []).map(
    ({ state }) => parseTime(state?.running?.startedAt ?? undefined) ?? 0,
  );
  return Math.min(...times);
}

function claimPathsOf({ spec }: Pod): string[] {
  const claims = (spec?.volumes ?? []).filter((volume) => volume.persistentVolumeClaim);
  const paths = (spec?.containers ?? [])
    .flatMap(({ volumeMounts = [] }) => volumeMounts)
    .filter(({ name }) => claims.some((claim) => claim.name === name))
    .map(({ mountPath }) => mountPath.replace(/\/$/, ''));
  return [...new Set(paths)];
}
