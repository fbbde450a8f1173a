// Explains a pod whose ReadWriteOnce volume is attached to another node.
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { controllerOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { isUp } from '../../../../core/workload/plan/working-pods.ts';
import { kubectl, plainKubectl, whyCommand } from '../command.ts';
import { findNamed, type ClusterFacts } from '../facts.ts';
import { owningWorkloadKeyOf } from './owning-workload.ts';

const ATTACHED_ELSEWHERE =
  'another node must release the volume first; if that node is down for certain, give it the ' +
  'taint node.kubernetes.io/out-of-service; find the node with:';

const CANNOT_SHARE = 'pods on two nodes cannot share a ReadWriteOnce PVC';

/**
 * A volume is attached to another node either for a pod that runs there, or for one that is gone.
 */
export function attachedElsewhere(pod: Pod, { pods, claims }: ClusterFacts) {
  const isShared = (name: string) =>
    findNamed(claims, name)?.spec?.accessModes?.some((mode) => mode.endsWith('Many'));
  const own = claimNames(pod).filter((name) => !isShared(name));
  const claimOf = (other: Pod) => claimNames(other).find((name) => own.includes(name));
  const holders = pods.filter(
    (other) =>
      other.spec?.nodeName !== pod.spec?.nodeName &&
      other.status?.phase === 'Running' &&
      claimOf(other),
  );
  const holder = holders.find((other) => !isOfJob(other)) ?? holders[0];
  if (!holder)
    return { opens: ATTACHED_ELSEWHERE, commands: [plainKubectl('get', 'volumeattachments')] };
  const message = `its PVC ${claimOf(holder)} is attached to node ${holder.spec?.nodeName}, where pod ${nameOf(holder)} has it (Multi-Attach error)`;
  const workload = owningWorkloadKeyOf(pod);
  const isOfSameWorkload = workload !== '' && workload === owningWorkloadKeyOf(holder);
  if (!isUp(holder) || (isOfJob(holder) && !isOfSameWorkload)) {
    const opens = 'that pod must stop first; see its state:';
    return { message, opens, commands: [whyCommand(holder)] };
  }
  if (!isOfSameWorkload) return { message, ...besideHolder(pod, holder) };
  const opens = `${CANNOT_SHARE}. Give each replica its own PVC with a claim template (volumeClaimTemplates), or run only one pod, for a Deployment with the strategy Recreate`;
  return { message, opens, commands: [] };
}

const isOfJob = (pod: Pod) => controllerOf(pod)?.kind === 'Job';

const MEMBER_LABEL = 'statefulset.kubernetes.io/pod-name';
/** The next pod of the holder's workload has other values for these. */
const OF_REVISION = /-hash$|^pod-template-generation$|^helm\.sh\/chart$|(^|\/)version$/;

function besideHolder(pod: Pod, holder: Pod) {
  const all = Object.entries(holder.metadata.labels ?? {});
  const ofMember = all.filter(([key]) => key === MEMBER_LABEL);
  const labels = ofMember.length > 0 ? ofMember : all.filter(([key]) => !OF_REVISION.test(key));
  const term = {
    labelSelector: { matchLabels: Object.fromEntries(labels) },
    topologyKey: 'kubernetes.io/hostname',
  };
  const affinity = { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
  const setting =
    labels.length > 0
      ? `affinity: ${JSON.stringify(affinity)}`
      : 'a required podAffinity on kubernetes.io/hostname for a label that you give to that pod';
  const opens = `${CANNOT_SHARE}, so run this pod on the node of ${nameOf(holder)}. Add to its spec in the manifest ${setting}`;
  const owner = controllerOf(pod);
  if (owner?.kind !== 'Job')
    return {
      opens: `${opens}. If it does not need those files, give it its own PVC`,
      commands: [],
    };
  const job = { ...owner, metadata: { name: owner.name, namespace: namespaceOf(pod) } };
  return {
    opens: `${opens}. The template of a Job is immutable, so delete this Job, and create it again or let its CronJob do that:`,
    commands: [kubectl('delete', job)],
  };
}
