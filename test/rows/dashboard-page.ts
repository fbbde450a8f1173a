// Presses the buttons of `ordinal ui` through the WebSocket of its page, and confirms no loss.
import { once } from 'node:events';
import WebSocket from 'ws';
import { startPage } from '../../bench/support/open-page.mjs';
import type { DashboardAction } from '../../src/tools/dashboard/action-protocol.ts';
import type { ProcessMessage, Topics } from '../../src/tools/dashboard/protocol.ts';
import type { TestNamespace } from '../scenarios/test-namespace.ts';
import type { Outcome } from './stock-set.ts';

interface Answer<Name extends keyof Topics> {
  readonly data: readonly Topics[Name]['data'][];
  readonly error: string | undefined;
}

export class DashboardPage {
  readonly #socket: WebSocket;
  readonly stop: () => Promise<unknown>;
  #lastId = 0;

  private constructor(socket: WebSocket, stop: () => Promise<unknown>) {
    this.#socket = socket;
    this.stop = stop;
  }

  static async open({ cluster, name }: TestNamespace): Promise<DashboardPage> {
    const env = { ...process.env, KUBECONFIG: cluster.api.kubeconfig };
    const program = await startPage(['ui', '-n', name], { env });
    const { origin, host, pathname } = new URL(program.link);
    const welcome = await fetch(program.link, { redirect: 'manual' });
    const cookie = welcome.headers.get('set-cookie')?.split(';')[0] ?? '';
    const socket = new WebSocket(`ws://${host}${pathname}socket`, { origin, headers: { cookie } });
    await once(socket, 'open');
    return new DashboardPage(socket, () => {
      socket.terminate();
      return program.stop();
    });
  }

  /** The text that the editor starts with. */
  async yamlOf(target: DashboardAction['target']): Promise<string> {
    const { data, error } = await this.#ask('yaml', { ...target, asManifest: false });
    if (error !== undefined) throw new Error(error);
    return data.join('');
  }

  /** Opens the action's dialog, and runs it. `losses` are those that the dialog asks about. */
  async press(action: DashboardAction): Promise<Outcome & { readonly losses: readonly string[] }> {
    const isManifest = action.type === 'apply' || action.type === 'edit';
    const plans = isManifest
      ? (await this.#ask('check', action)).data.flatMap(({ objects }) => objects)
      : [];
    const previews = (await this.#ask('preview', action)).data;
    const losses = [...plans, ...previews].flatMap((one) => one.losses);
    const warnings = previews.flatMap((preview) => preview.warnings);
    const { data, error } = await this.#ask('run', action);
    const notes = plans.flatMap((object) => [
      ...object.notes,
      ...object.warnings.map(({ message }) => message),
    ]);
    const output = data.flatMap((event) => ('output' in event ? event.output : []));
    const text = [...losses, ...warnings, ...notes, ...output, error ?? ''].join('\n');
    return { succeeded: error === undefined, text, losses };
  }

  #ask<Name extends keyof Topics>(open: Name, params: Topics[Name]['params']) {
    const id = ++this.#lastId;
    const data: Topics[Name]['data'][] = [];
    return new Promise<Answer<Name>>((resolve) => {
      const listen = (bytes: Buffer) => {
        const message = JSON.parse(bytes.toString()) as ProcessMessage;
        if (message.id !== id) return;
        if ('data' in message) data.push(message.data as Topics[Name]['data']);
        // A forecast follows the cluster, and never ends.
        if ('data' in message && open !== 'check') return;
        this.#socket.off('message', listen);
        this.#socket.send(JSON.stringify({ id, close: true }));
        resolve({ data, error: 'end' in message ? message.error : undefined });
      };
      this.#socket.on('message', listen).send(JSON.stringify({ id, open, params }));
    });
  }
}
