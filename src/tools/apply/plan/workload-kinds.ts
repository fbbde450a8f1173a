// Tells the kinds of objects apart by what an apply has to check and to await.
import { isBuiltIn } from '../../../core/api/meta/built-in.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { ORDINAL_GROUP } from '../../../core/api/ordinal/any-set.ts';
import { DATABASES_GROUP } from '../../../core/api/ordinal/operator-names.ts';

export const isSet = ({ apiVersion, kind }: KubernetesObject) =>
  (kind === 'StatefulSet' && apiVersion === 'apps/v1') ||
  (kind === 'OrdinalSet' && apiVersion.startsWith(`${ORDINAL_GROUP}/`));

export const isDatabase = ({ apiVersion }: KubernetesObject) =>
  apiVersion.startsWith(`${DATABASES_GROUP}/`);

export const hasRollout = (object: KubernetesObject) =>
  isSet(object) ||
  isDatabase(object) ||
  (object.apiVersion === 'apps/v1' && ['Deployment', 'DaemonSet'].includes(object.kind));

const WITHOUT_ROLLOUT = ['Pod', 'Job', 'CronJob', 'ReplicaSet', 'ReplicationController'];

/** Any custom resource may be a workload. */
export const mayRunPods = (object: KubernetesObject) =>
  hasRollout(object) || WITHOUT_ROLLOUT.includes(object.kind) || !isBuiltIn(object);

export const isWorkloadOrVolume = (object: KubernetesObject) =>
  mayRunPods(object) || object.kind.startsWith('PersistentVolume');
