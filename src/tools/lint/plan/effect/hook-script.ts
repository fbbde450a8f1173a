// Reads the `kubectl delete` commands in the script of a hook. Charts use them to get past a change
// of an immutable field.
import { nameOf, namespaceOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import { commandAndConfigTextsOf } from '../../../catalog/plan/data/data-paths.ts';
import { allContainers, podWorkloadOf } from '../../../catalog/plan/data/workload.ts';
import type { Application } from '../application.ts';
import type { ClusterModel } from './cluster-model.ts';

const KINDS: Readonly<Record<string, RegExp>> = {
  StatefulSet: /^(statefulsets?|sts)(\.apps)?$/i,
  Deployment: /^(deployments?|deploy)(\.apps)?$/i,
  DaemonSet: /^(daemonsets?|ds)(\.apps)?$/i,
  Service: /^(services?|svc)$/i,
  Job: /^jobs?(\.batch)?$/i,
  PersistentVolumeClaim: /^(persistentvolumeclaims?|pvc)$/i,
};

export const runsScript = ({ kind }: KubernetesObject) => kind === 'Job' || kind === 'Pod';

export function runHookScript(
  hook: KubernetesObject,
  application: Application,
  cluster: ClusterModel,
): void {
  if (!runsScript(hook)) return;
  const pods = podWorkloadOf(hook);
  for (const container of allContainers(pods)) {
    const script = commandAndConfigTextsOf(container, pods, application)
      .join('\n')
      .replaceAll('\\\n', ' ');
    // The image may have kubectl as its entry point.
    if (!/kubectl/.test(`${container.image} ${script}`)) continue;
    const values = (container.env ?? []).map(({ value = '' }) => value);
    const everywhere = wordsOf([script, ...values].join(' '));
    for (const command of script.split(/[\n;&|]/).filter((part) => /\bdelete\s/.test(part))) {
      const words = wordsOf(command);
      const kinds = Object.keys(KINDS).filter((kind) =>
        words.some((word) => KINDS[kind]?.test(word)),
      );
      // If the command has a variable, it may refer to any name or selector in the script.
      const targets = /\$/.test(command.replaceAll(/(-n|--namespace)[= ]\S+/g, ''))
        ? everywhere
        : words;
      const orphans = /--cascade[= ]["']?(orphan|false)/.test(command);
      for (const object of cluster.objects) {
        const isNear = namespaceOf(object) === pods.namespace && object !== cluster.find(hook);
        if (isNear && kinds.includes(object.kind) && isNamed(object, targets)) {
          cluster.delete(object, { is: 'script', of: hook }, { orphans });
        }
      }
    }
  }
}

const wordsOf = (text: string) =>
  text.split(/[\s"'`;()]+/).flatMap((word) => [word, ...word.split(/[/=]/)]);

function isNamed(object: KubernetesObject, words: readonly string[]): boolean {
  const labels = Object.entries(object.metadata.labels ?? {}).map((label) => label.join('='));
  const selects = (word: string) =>
    word
      .replace(/^(--selector=|-l=?|[A-Z_]+=)/, '')
      .split(',')
      .every((term) => labels.includes(term));
  return words.some((word) => word === nameOf(object) || selects(word));
}
