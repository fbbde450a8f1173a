// A set whose members keep writing, and note their first and last moments in a local folder.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { statefulSets } from '../../dist/index.js';
import { podOf } from './pod-server.mjs';
import { setOf } from './stateful-set.mjs';

/** Of so many files it writes to the first, a page ten times a second. */
const member = ({ files, mib }) => `cd /data
[ -e full ] || { for n in $(seq ${files}); do head -c ${mib / files}M /dev/urandom >$n; done; sync -f .; : >full; }
trap 'date +%s%3N >>/notes/$HOSTNAME; exit 0' TERM
date +%s%3N >>/notes/$HOSTNAME
while :; do
  dd if=/dev/urandom of=1 bs=8k count=1 seek=$(($(date +%s) % 2000)) conv=notrunc status=none
  sleep 0.1
done`;

/** It still needs a volume `data`. */
export function notingPod(name, { notes, ...data }) {
  const { spec } = podOf(name, []);
  Object.assign(spec, { restartPolicy: 'Always', terminationGracePeriodSeconds: 30 });
  const [main] = spec.containers;
  main.command = ['sh', '-c', member(data)];
  main.volumeMounts = ['data', 'notes'].map((one) => ({ name: one, mountPath: `/${one}` }));
  spec.volumes = [{ name: 'notes', hostPath: { path: notes } }];
  return { spec };
}

export async function createNotingSet(client, name, { replicas = 1, annotations, ...data }) {
  const { spec } = notingPod(name, data);
  const set = setOf(name, spec, { storage: `${2 * data.mib}Mi` });
  // In order, a larger set would take longer to start than two small ones.
  Object.assign(set.spec, { replicas, podManagementPolicy: 'Parallel' });
  await client
    .resource(statefulSets)
    .create({ ...set, metadata: { ...set.metadata, annotations } });
}

/** Waits for so many moments of the pod, and returns them. */
export async function noted(notes, pod, count) {
  for (;;) {
    const lines = readFileSync(join(notes, pod), { encoding: 'utf8', flag: 'a+' }).split('\n');
    if (lines.length > count) return lines.slice(0, count).map(Number);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

/** The arguments of Node.js for `ordinal move` between the two servers. */
export function moveWords(subject, { from, to }) {
  const command = fileURLToPath(new URL('../../bin/ordinal.js', import.meta.url));
  const [here, there] = [from, to].map(({ data }) => join(data, 'kubeconfig'));
  return [
    command,
    'move',
    subject,
    '--kubeconfig',
    here,
    '--to',
    'ordinal',
    '--other-kubeconfig',
    there,
  ];
}
