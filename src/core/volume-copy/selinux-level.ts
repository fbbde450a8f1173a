// Reads the SELinux level of a running member. Where the container runtime picks a level for each
// pod, a helper with another level relabels the volume, and locks the member out of its files.
import type { Pod } from '../api/generated/types.ts';
import { nameOf, namespaceOf } from '../api/meta/object.ts';
import { execInPod } from '../client/exec.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import { dataContainerOf, type MemberBlueprint } from './plan/member.ts';

const ANSWER_MS_MAX = 5000;

/** The context is `user:role:type:level`. With AppArmor, the file has the name of a profile. */
const LEVEL = /^\w+:\w+:\w+:(s\d+(-s\d+)?(:c\d+([,.]c\d+)*)?)(?![\w:,.-])/;

type Run = (
  pod: Pod,
  call: { container: string; command: string[] },
  signal: AbortSignal,
) => Promise<{ readonly output: string }>;

/** Undefined without SELinux, if the member does not run, or if its image has no `cat`. */
export async function runningLevelOf(
  run: Run,
  member: MemberBlueprint,
): Promise<string | undefined> {
  const { pod } = member;
  const container = dataContainerOf(member)?.name;
  if (pod?.status?.phase !== 'Running' || container === undefined) return undefined;
  const call = { container, command: ['cat', '/proc/self/attr/current'] };
  const outcome = await run(pod, call, AbortSignal.timeout(ANSWER_MS_MAX)).catch(() => undefined);
  return LEVEL.exec(outcome?.output ?? '')?.[1];
}

export const runThroughApi =
  ({ connection }: OpenCluster): Run =>
  async (pod, call, signal) => {
    const target = { namespace: namespaceOf(pod), pod: nameOf(pod) };
    const { stdout } = await execInPod(connection, { ...target, ...call, signal });
    return { output: stdout.toString() };
  };
