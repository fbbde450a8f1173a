// Small charts in a temporary folder, with a home of their own for helm.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'vitest';
import { skipWithout } from '../../../cluster/node/runtime/needs-tools.fixture.ts';
import { runHelm } from './run-helm.ts';

export function createChartFixture(context: TestContext) {
  skipWithout(context, ['helm']);
  const root = mkdtempSync(join(tmpdir(), 'ordinal-charts-'));
  context.onTestFinished(() => rmSync(root, { recursive: true }));
  const folder = join(root, 'work');
  mkdirSync(folder);
  const environment = { PATH: process.env['PATH'], HOME: join(root, 'home') };
  const tools = { environment, signal: context.signal, folder };
  const write = (name: string, content: string | Buffer) => {
    const path = join(root, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
    return path;
  };
  return {
    root,
    tools,
    write,
    /** `fields` are those of Chart.yaml. */
    chart: (path: string, template: string, fields: object = {}): string => {
      const definition = { apiVersion: 'v2', name: 'db', version: '1.0.0', ...fields };
      write(`${path}/templates/all.yaml`, template);
      return dirname(write(`${path}/Chart.yaml`, JSON.stringify(definition)));
    },
    helm: async (...args: string[]): Promise<void> => {
      const { exitCode, stderr } = await runHelm(args, tools);
      if (exitCode !== 0) throw new Error(stderr);
    },
  };
}
