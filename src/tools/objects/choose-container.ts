// Finds the container that `exec` and `logs` mean, as kubectl does.
import type { Deployment, Pod } from '../../core/api/generated/types.ts';
import { formatSelector, selectorFromObject } from '../../core/api/meta/labels.ts';
import { nameOf, namespaceOf } from '../../core/api/meta/object.ts';
import { pods } from '../../core/api/resources.ts';
import { listAll } from '../../core/client/list-all.ts';
import type { OpenCluster } from '../../core/client/open-cluster.ts';
import type { ContainerName } from '../../core/client/pod-streams.ts';
import { isReady } from '../../core/workload/plan/pod-state.ts';
import { argumentError, readObjects, selectByArguments } from './select-objects.ts';

interface Choice {
  readonly container?: string | undefined;
  /** Gets a sentence for each choice that the user has left open. */
  readonly onDefault: (text: string) => void;
}

/** `word` is the name of a pod, or a workload such as `sts/web`. */
export async function chooseContainer(
  cluster: OpenCluster,
  word: string,
  choice: Choice,
): Promise<ContainerName> {
  return containerOf(await choosePod(cluster, word, choice), choice);
}

/** One container of each pod that has these labels. */
export async function chooseContainers(
  { client, namespace }: OpenCluster,
  labelSelector: string,
  choice: Choice,
): Promise<ContainerName[]> {
  const { items } = await listAll(client.resource(pods), { namespace, labelSelector });
  const notes = new Set<string>();
  const chosen = items.map((pod) =>
    containerOf(pod, { ...choice, onDefault: (text) => notes.add(text) }),
  );
  for (const text of notes) choice.onDefault(text);
  return chosen;
}

function containerOf(pod: Pod, choice: Choice): ContainerName {
  const { containers = [], initContainers = [], ephemeralContainers = [] } = pod.spec ?? {};
  const names = [...containers, ...initContainers, ...ephemeralContainers].map(({ name }) => name);
  const annotated = pod.metadata.annotations?.['kubectl.kubernetes.io/default-container'];
  const named = choice.container ?? names.find((name) => name === annotated);
  const container = named ?? names[0] ?? '';
  if (!names.includes(container)) {
    throw argumentError(
      `pod ${nameOf(pod)} has no container ${container}`,
      `choose one of ${names.join(', ')} with -c`,
    );
  }
  if (named === undefined && names.length > 1)
    choice.onDefault(`Defaulted container "${container}" out of: ${names.join(', ')}`);
  return { namespace: namespaceOf(pod), pod: nameOf(pod), container };
}

async function choosePod(cluster: OpenCluster, word: string, { onDefault }: Choice): Promise<Pod> {
  const [selection] = await selectByArguments(cluster, [word.includes('/') ? word : `pod/${word}`]);
  const [object] = selection ? (await readObjects(cluster.client, selection)).items : [];
  if (object?.kind === 'Pod') return object;
  const { selector } = (object as Deployment | undefined)?.spec ?? {};
  if (!selector?.matchLabels && !selector?.matchExpressions) {
    throw argumentError(`${word} is neither a pod nor a workload with a selector`, 'name a pod');
  }
  const labelSelector = formatSelector(selectorFromObject(selector));
  const { items } = await cluster.client
    .resource(pods)
    .list({ namespace: cluster.namespace, labelSelector });
  const pod = items.find(isReady) ?? items[0];
  if (!pod) throw argumentError(`${word} has no pods`, '`ordinal why` says what it waits for');
  if (items.length > 1) onDefault(`Found ${items.length} pods, using pod/${nameOf(pod)}`);
  return pod;
}
