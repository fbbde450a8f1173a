// Sets on nodes that are played, and when they are as their specs want them.
import { watch } from './played-nodes.mjs';
import { setOf } from './stateful-set.mjs';

export const SETS = '/apis/apps/v1/namespaces/default/statefulsets';

export function setObject(name, { replicas, policy }, image) {
  const spec = { containers: [{ name: 'main', image }] };
  return setOf(name, spec, { replicas, podManagementPolicy: policy });
}

/** True when the status says that all is as the spec wants it. */
function isSettled({ metadata, spec, status }) {
  const { replicas } = spec;
  const counts = ['replicas', 'readyReplicas', 'updatedReplicas'];
  return (
    status?.observedGeneration === metadata.generation &&
    counts.every((field) => (status[field] ?? 0) === replicas) &&
    status.currentRevision === status.updateRevision
  );
}

/** Watches the sets; `settled(generation)` resolves when all of them are, at that generation. */
export async function watchSets(target, count, path = SETS) {
  const sets = new Map();
  let check = () => {};
  const stopWatch = await watch(target, path, ({ object }) => {
    sets.set(object.metadata.name, object);
    check();
  });
  const settled = (generation) =>
    new Promise((resolve) => {
      check = () => {
        const done = [...sets.values()].filter(
          (set) => set.metadata.generation >= generation && isSettled(set),
        );
        if (done.length === count) resolve();
      };
      check();
    });
  return { settled, stop: stopWatch };
}
