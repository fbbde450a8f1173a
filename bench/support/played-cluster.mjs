// A control plane whose nodes are only played, so that little else is measured.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { targetOf } from './load-target.mjs';
import { playNodes } from './played-nodes.mjs';

/** The nodes that are played have no objects and no heartbeats, for which others would end pods. */
export const CONTROLLERS = '*,-node-lifecycle,-pod-garbage-collector';

/** With the flags of the bench: `node --cpu-prof --cpu-prof-dir=DIR bench/…` profiles all. */
export const NODE = [process.execPath, ...process.execArgv];

/** Resolves with the process and its first line, when that has come. */
export async function start(program, ...words) {
  const child = spawn(program, words, { stdio: ['ignore', 'pipe', 'inherit'] });
  const [line] = await once(child.stdout, 'data');
  return { child, line: String(line) };
}

/** Plays the nodes of a control plane that runs. */
export async function withNodes(kubeconfig, work) {
  const target = await targetOf(kubeconfig);
  const nodes = await playNodes(target);
  const result = await work({ target, nodes, kubeconfig });
  nodes.stop();
  return result;
}

/** A server of a build as users have it, without nodes, and what `work` makes of what `up` says. */
export async function withServer({ command }, controllers, work) {
  const data = mkdtempSync(join(tmpdir(), 'ordinal-bench-'));
  const options = ['--data-dir', data, '--nodes', '0', '--port', '0', '--output', 'json'];
  const words = [...NODE.slice(1), command, 'up', '--detach', ...options];
  const up = spawnSync(NODE[0], [...words, '--controllers', controllers], {
    stdio: ['ignore', 'pipe', 'inherit'],
    encoding: 'utf8',
  });
  try {
    return await work(JSON.parse(up.stdout));
  } finally {
    spawnSync(process.execPath, [command, 'down', '--data-dir', data, '--wipe']);
    rmSync(data, { recursive: true, force: true });
  }
}

/** Its control plane with nodes that are played, and what `work` makes of it. */
export const withControlPlane = (build, controllers, work) =>
  withServer(build, controllers, ({ kubeconfig, pid, dnsPort }) =>
    withNodes(kubeconfig, (played) => work({ ...played, pid, dnsPort })),
  );
