// One chart on two embedded clusters, whose pods run the programs of this machine.
import { join } from 'node:path';
import { expect } from 'vitest';
import { runCommand } from '../e2e/support/kubectl.ts';
import { ordinalWords } from '../e2e/support/server.ts';
import { until } from '../e2e/support/until.ts';
import { SCRIPTS, type Application } from './applications.ts';

export interface Place {
  readonly context: 'old' | 'next';
  readonly namespace: string;
}

const COMMAND_MS_MAX = 300_000;

export class Installation {
  readonly application: Application;
  readonly home: Place;
  readonly abroad: Place;
  readonly release: string;
  readonly chart: string;
  readonly backups: string;
  readonly #env: Record<string, string>;

  constructor(application: Application, env: Record<string, string>) {
    const { name } = application;
    this.application = application;
    this.home = { context: 'old', namespace: name };
    this.abroad = { context: 'next', namespace: name };
    this.release = `release/${name}`;
    this.chart = join(import.meta.dirname, 'charts', name);
    this.backups = join(env['HOME']!, `backups-of-${name}`);
    this.#env = env;
  }

  /** Returns a result for every exit code. */
  attempt({ context, namespace }: Place, [program, ...args]: readonly string[]) {
    const command = program === 'ordinal' ? ordinalWords : [program!];
    const place = [program === 'helm' ? '--kube-context' : '--context', context, '-n', namespace];
    const end = args.includes('--') ? args.indexOf('--') : args.length;
    const words = [...command, ...args.toSpliced(end, 0, ...place)];
    return runCommand(words, { env: this.#env, timeoutMs: COMMAND_MS_MAX });
  }

  /** The value of the charts' Secrets must reach no output of Ordinal. */
  async run(place: Place, ...words: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(place, words);
    expect(code, `${words.join(' ')}\n${stdout}${stderr}`).toBe(0);
    if (words[0] === 'ordinal') expect(stdout + stderr).not.toContain('hidden');
    return stdout;
  }

  async install(): Promise<void> {
    const { name, existingSecret } = this.application;
    await this.run(this.home, 'kubectl', 'create', 'namespace', name);
    const secret = ['secret', 'generic', existingSecret!, '--from-literal=APP_KEY=hidden'];
    if (existingSecret) await this.run(this.home, 'kubectl', 'create', ...secret);
    await this.run(this.home, 'helm', 'install', name, this.chart);
    await this.hasTitle(this.home, 'first');
    for (const { writer } of this.application.stores)
      await this.run(this.home, 'kubectl', 'wait', ...this.#readinessOf(writer), '--timeout=2m');
  }

  #readinessOf(writer: string): string[] {
    const [kind, name = kind] = writer.split('/');
    return kind === 'deploy'
      ? [writer, '--for=condition=Available']
      : [`pod/${name}`, '--for=condition=Ready'];
  }

  async upgrade(place: Place, title: string): Promise<void> {
    const { name } = this.application;
    await this.run(place, 'helm', 'upgrade', name, this.chart, '--set', `title=${title}`);
    await this.hasTitle(place, title);
  }

  async add(place: Place, entry: string): Promise<void> {
    for (const { type, writer } of this.application.stores)
      await this.run(place, 'kubectl', 'exec', writer, '--', 'sh', '-c', SCRIPTS[type].add(entry));
  }

  /** Asks each database, each replica and each volume with files. */
  async has(place: Place, ...entries: string[]): Promise<void> {
    for (const { type, writer, replicas = [] } of this.application.stores)
      for (const pod of [writer, ...replicas])
        await this.#prints(place, { pod, script: SCRIPTS[type].read }, entries);
  }

  /** The application runs with this value of the chart, and with its Secret. */
  async hasTitle(place: Place, title: string): Promise<void> {
    const call = { pod: this.application.web, script: 'printenv TITLE APP_KEY' };
    await this.#prints(place, call, [title, 'hidden']);
  }

  /** No pod of the application runs there, and no CronJob would start one. */
  async isStopped(place: Place): Promise<void> {
    const get = (...args: string[]) => this.run(place, 'kubectl', 'get', ...args);
    expect(await get('pods', '--field-selector=status.phase=Running', '-o', 'name')).toBe('');
    const suspended = await get('cronjobs', '-o', 'jsonpath={.items[*].spec.suspend}');
    expect(suspended).not.toContain('false');
  }

  async #prints(place: Place, { pod, script }: Record<'pod' | 'script', string>, lines: string[]) {
    let output = '';
    const ask = async () => {
      const words = ['kubectl', 'exec', pod, '--', 'sh', '-c', script];
      const { stdout, stderr } = await this.attempt(place, words);
      output = stdout + stderr;
      return stdout === `${lines.join('\n')}\n`;
    };
    const what = `${pod} in ${place.context}/${place.namespace} has ${lines.join(', ')}`;
    await until(what, ask, { show: () => output, seconds: 90 });
  }
}
