// `ordinal ui` on a cluster of 10,000 pods, in a real browser: time to the link, to the first view
// and to an update, frames while scrolling, and memory. `node bench/ui.mjs [SETS] [MEMBERS]`.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { cpuSeconds, median, residentMiB, row } from './support/measures.mjs';
import { chromiumPath, startBrowser, startPage } from './support/open-page.mjs';
import { CONTROLLERS, withControlPlane } from './support/played-cluster.mjs';
import { setObject, SETS, watchSets } from './support/played-sets.mjs';

const [sets = 1000, members = 10] = process.argv.slice(2).map(Number);
const ROUNDS = 5;
const REST_MS = 10_000;
const command = fileURLToPath(new URL('../bin/ordinal.js', import.meta.url));
const nameOf = (n) => `set-${String(n).padStart(5, '0')}`;
const ms = (value) => `${value.toFixed(0)} ms`;

async function populate({ target, nodes }) {
  // Pods on a node that is not there would all have something to explain.
  const status = { conditions: [{ type: 'Ready', status: 'True' }] };
  const node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node' }, status };
  await nodes.run({ method: 'POST', path: '/api/v1/nodes', type: 'application/json', body: node });
  const { settled, stop } = await watchSets(target, sets);
  const create = (_, n) => {
    const { spec, ...set } = setObject(nameOf(n), { replicas: members, policy: 'Parallel' }, 'one');
    const body = { ...set, spec: { ...spec, serviceName: '' } };
    return nodes.run({ method: 'POST', path: SETS, type: 'application/json', body });
  };
  await Promise.all(Array.from({ length: sets }, create));
  await settled(1);
  stop();
}

/** Resolves in the frame in which the heading counts so many pods. */
const counts = (page, pods) =>
  page.waitForFunction(
    (text) =>
      document.querySelector('h1')?.textContent.startsWith('All workloads are healthy') &&
      document.querySelector('h1').textContent.includes(text),
    ` ${pods.toLocaleString('en')} pods`,
    { timeout: 60_000 },
  );

/** The times between frames while the list goes by, a window in ten frames. */
async function scrolling() {
  const times = [];
  for (let frame = 0, last = await new Promise(requestAnimationFrame); frame < 200; frame++) {
    scrollBy(0, innerHeight / 10);
    const now = await new Promise(requestAnimationFrame);
    times.push(now - last);
    last = now;
  }
  return times.sort((a, b) => a - b);
}

async function updateMs(page, nodes, round) {
  const body = { spec: { replicas: members + round } };
  const startMs = performance.now();
  const path = `${SETS}/${nameOf(0)}`;
  await nodes.run({ method: 'PATCH', path, type: 'application/merge-patch+json', body });
  await counts(page, sets * members + round);
  return performance.now() - startMs;
}

/** In turns; the first round compiles. */
async function besideKubectl({ kubeconfig }) {
  const ours = [];
  const theirs = [];
  for (let round = 0; round <= 2 * ROUNDS; round++) {
    const startMs = performance.now();
    const ui = await startPage(['ui', '--kubeconfig', kubeconfig]);
    ours.push(performance.now() - startMs);
    await ui.stop();
    const kubectlMs = performance.now();
    if (spawnSync('kubectl', ['get', 'nodes', '--kubeconfig', kubeconfig]).status !== 0) return;
    theirs.push(performance.now() - kubectlMs);
  }
  const ratio = (median(ours) / median(theirs)).toFixed(2);
  row('ordinal ui: link', `${ms(median(ours))} = ${ratio} × kubectl get nodes`);
}

async function measure(page, { kubeconfig, nodes }) {
  const startMs = performance.now();
  const ui = await startPage(['ui', '--kubeconfig', kubeconfig]);
  try {
    await page.goto(ui.link);
    await counts(page, sets * members);
    row(
      `${sets} sets of ${members}: start to the whole first view`,
      ms(performance.now() - startMs),
    );
    const paints = [];
    const views = [];
    const updates = [];
    for (let round = 1; round <= ROUNDS; round++) {
      await page.reload();
      await counts(page, sets * members);
      views.push(await page.evaluate(() => performance.now()));
      const paint = () => performance.getEntriesByName('first-contentful-paint')[0]?.startTime;
      paints.push(await (await page.waitForFunction(paint)).jsonValue());
    }
    row(
      '  reload to first paint, to the whole view',
      `${ms(median(paints))}, ${ms(median(views))}`,
    );
    for (let round = 1; round <= ROUNDS; round++) updates.push(await updateMs(page, nodes, round));
    row('  scale a set to its new pod ready on the page', ms(median(updates)));
    const frames = await page.evaluate(scrolling);
    row(
      '  a frame while scrolling: median, 95th percentile',
      `${ms(frames[100])}, ${ms(frames[190])}`,
    );
    const before = cpuSeconds(ui.pid);
    await page.waitForTimeout(REST_MS);
    row(
      '  idle CPU',
      `${((1e5 * (cpuSeconds(ui.pid) - before)) / REST_MS).toFixed(0)} % of a core`,
    );
    const heapMiB = (await page.evaluate(() => performance.memory.usedJSHeapSize)) / 2 ** 20;
    row(
      '  memory of the process, heap of the page',
      `${residentMiB(ui.pid).toFixed(0)} MiB, ${heapMiB.toFixed(0)} MiB`,
    );
  } finally {
    await ui.stop();
  }
}

if (chromiumPath === undefined) row('ordinal ui', 'not measured: there is no chromium in the PATH');
else {
  await withControlPlane({ command }, CONTROLLERS, async (plane) => {
    await populate(plane);
    await besideKubectl(plane);
    const browser = await startBrowser();
    try {
      await measure(await browser.newPage(), plane);
    } finally {
      await browser.close();
    }
  });
}
process.exit();
