// Builds the job of a button from the present state of the cluster.
import type { Service } from '../../../core/api/generated/types.ts';
import { uidOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { explainObject } from '../../explain/plan/explain-any.ts';
import type { DashboardAction } from '../action-protocol.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import { usersOfClaim } from '../cluster/volume-use.ts';
import { factsIn, workloadRefOf } from '../cluster/workloads.ts';
import type { Ref } from '../protocol.ts';
import { diagnose } from '../views/diagnosis.ts';
import { selectedPods } from '../views/service-rows.ts';
import { podsInOrder } from '../views/workload-view.ts';
import type { ActionTools } from './action-tools.ts';
import { backupJob, isAboutBackups } from './backup-job.ts';
import { jobOfAction } from './job-of-action.ts';
import { demand, type ActionJob } from './job.ts';

export function objectOf({ cache }: ClusterState, ref: Ref): KubernetesObject {
  const object = cache.find(ref);
  demand(object, `${ref.kind} ${ref.name} no longer exists.`);
  return object;
}

export const manifestText = (text = '') => text.replace(/^\uFEFF/, '').replaceAll('\r\n', '\n');

export function jobInCluster(action: DashboardAction, tools: ActionTools): ActionJob {
  const { state, cluster, programs, isOneNamespace, jobs } = tools;
  const { type, target } = action;
  if (isAboutBackups(action)) return backupJob(action);
  if (type === 'apply') {
    const args = ['apply', ...(isOneNamespace ? ['-n', cluster.namespace] : []), '-f', '-'];
    return {
      commands: [{ program: 'ordinal', args, stdin: manifestText(action.value) }],
      note: '',
    };
  }
  if (type === 'undoRestore') {
    const commands = jobs.undoOf(Number(action.value));
    demand(
      commands.length > 0,
      'This restore can no longer be undone here. Its replaced data is among the backups.',
    );
    const note = 'The pods are stopped, and get back the data that the restore has replaced.';
    return {
      commands,
      note,
      background: { title: `Restore of the replaced data of ${target.name}`, subject: target },
    };
  }
  const object = objectOf(state, target);
  if (type === 'discard' && target.kind === 'PersistentVolumeClaim') {
    const users = usersOfClaim(state.cache, target);
    demand(users.length === 0, `The PVC ${target.name} is used by ${users.join(', ')}.`);
  }
  const ref = type === 'advice' ? target : workloadRefOf(state.cache, object);
  const workload = state.workload(ref);
  const facts = () => factsIn(state.cache, ref.namespace, state.circumstances());
  return jobOfAction(action, {
    object,
    workload,
    sets: () => facts().sets,
    findClaim: (name) => state.cache.kinds.claims.lister.get({ namespace: target.namespace, name }),
    reasons: () =>
      workload
        ? diagnose(workload).findings.map(({ reason }) => reason)
        : (explainObject(object, facts())?.waits ?? []),
    formatCommand: (command) => programs.text(command),
    selectedPods: () => podsInOrder(selectedPods(object as Service, facts().pods)),
    templates: () => templatesOf(object, state),
    wasNeverReady(name) {
      const scenes = [...state.film.lanesOf(ref).values()].flat();
      const own = scenes.filter(({ revision }) => revision === name);
      return own.length > 0 && !own.some(({ phase }) => phase === 'ready');
    },
  });
}

function templatesOf(owner: KubernetesObject, { cache: { kinds } }: ClusterState) {
  const ofDeployment = kinds.replicaSets.lister.byIndex('owner', uidOf(owner)).map((one) => ({
    number: Number(one.metadata.annotations?.['deployment.kubernetes.io/revision'] ?? 0),
    template: one.spec?.template,
  }));
  const ofDaemonSet = kinds.revisions.lister.byIndex('owner', uidOf(owner)).map((one) => {
    const template = (one.data as unknown as AnySet | undefined)?.spec?.template;
    return { number: Number(one.revision), template };
  });
  return [...ofDeployment, ...ofDaemonSet].toSorted((left, right) => left.number - right.number);
}
