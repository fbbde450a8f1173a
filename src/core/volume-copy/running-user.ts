// Runs `id` in a member to find its user. The API does not show the user if the image sets it.
import { namespaceOf } from '../api/meta/object.ts';
import { execInPod } from '../client/exec.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import { dataContainerOf, type MemberBlueprint, type UserIds } from './plan/member.ts';

const ANSWER_MS_MAX = 5000;

/** Undefined if the member does not run, or its image has no `id`. */
export async function runningUserOf(
  { connection }: OpenCluster,
  member: MemberBlueprint,
): Promise<UserIds | undefined> {
  const container = dataContainerOf(member)?.name;
  if (!member.pod || container === undefined) return undefined;
  const { name: pod = '' } = member.pod.metadata;
  const target = { namespace: namespaceOf(member.pod), pod, container };
  const call = { ...target, command: ['id'], signal: AbortSignal.timeout(ANSWER_MS_MAX) };
  const outcome = await execInPod(connection, call).catch(() => undefined);
  const ids = /^uid=(\d+)\S* gid=(\d+)/.exec(outcome?.stdout.toString() ?? '');
  return ids ? { uid: Number(ids[1]), gid: Number(ids[2]) } : undefined;
}
