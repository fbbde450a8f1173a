// Deployments, Jobs and DaemonSets as users make them beside a database.
import type {
  DaemonSet,
  Deployment,
  Job,
  PodTemplateSpec,
} from '../../../src/core/api/generated/types.ts';
import type { Random } from '../../../src/core/base/random.ts';
import { IMAGES, NAMESPACE } from '../random-set.ts';

const oneOf = <T>(list: readonly T[], random: Random): T => list[random.integer(list.length)]!;

export function templateOf(app: string, image: string = IMAGES[0]): PodTemplateSpec {
  return {
    metadata: { labels: { app } },
    spec: {
      terminationGracePeriodSeconds: 10,
      automountServiceAccountToken: false,
      containers: [{ name: 'main', image, resources: { requests: { cpu: '50m' } } }],
    },
  };
}

export function randomDeployment(random: Random): Deployment {
  const name = 'front';
  const rollingUpdate = {
    maxUnavailable: oneOf([0, 1, 2, '25%', '50%'], random),
    maxSurge: oneOf([0, 1, 2, '25%'], random),
  };
  // Nothing would ever move.
  if (rollingUpdate.maxUnavailable === 0 && rollingUpdate.maxSurge === 0)
    rollingUpdate.maxSurge = 1;
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name, namespace: NAMESPACE },
    spec: {
      replicas: 1 + random.integer(8),
      minReadySeconds: random.integer(3),
      selector: { matchLabels: { app: name } },
      strategy: { type: 'RollingUpdate', rollingUpdate },
      template: templateOf(name),
    },
  };
}

export function randomDaemonSet(random: Random): DaemonSet {
  const name = 'agent';
  return {
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name, namespace: NAMESPACE },
    spec: {
      minReadySeconds: random.integer(3),
      selector: { matchLabels: { app: name } },
      updateStrategy: {
        type: 'RollingUpdate',
        rollingUpdate: { maxUnavailable: 1 + random.integer(2) },
      },
      template: templateOf(name),
    },
  };
}

/** What its pods do is drawn while they run (job-programs.ts). */
export function randomJob(name: string, random: Random): Job {
  const template = templateOf(name);
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name, namespace: NAMESPACE },
    spec: {
      completions: 1 + random.integer(5),
      parallelism: 1 + random.integer(3),
      backoffLimit: random.integer(4),
      completionMode: oneOf(['Indexed', 'NonIndexed'], random),
      template: { ...template, spec: { ...template.spec!, restartPolicy: 'Never' } },
    },
  };
}
