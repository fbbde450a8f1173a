// Pods of a server that runs on a machine of the test's own, and what they see of the world.
import { pod, shell } from './manifests.ts';
import { TestServer } from './server.ts';
import { TestMachine } from './test-machine.ts';

/** Exists nowhere, so no file or process of it can be in the way. */
const ORDINARY_USER = ['setpriv', '--reuid=61234', '--regid=61234', '--clear-groups', '--'];
export const users: [string, readonly string[]][] =
  process.getuid?.() === 0
    ? [
        ['root', []],
        ['an ordinary user', ORDINARY_USER],
      ]
    : [['this user', []]];

/** Prints `address:port result` for each argument; a result is what came back, or the error. */
const CONNECT = `
const { connect } = require('node:net');
for (const target of process.argv.slice(1)) {
  const [host, port] = target.split(' ');
  const socket = connect(Number(port), host, () => socket.end('GET / HTTP/1.0\\r\\nhost: x\\r\\n\\r\\n'));
  let text = '';
  socket.on('data', (chunk) => (text += chunk));
  socket.on('end', () => console.log(target, text.trimEnd().split('\\n').at(-1)));
  socket.on('error', ({ code }) => console.log(target, code));
}`;

/** A server on a machine of its own, and a pod `out` on it. */
export class PodsOfMachine {
  readonly machine = new TestMachine();
  readonly server: TestServer;

  constructor(...options: readonly string[]) {
    this.server = new TestServer('--detach', ...options);
  }

  async start(user: readonly string[] = []): Promise<void> {
    await this.machine.start();
    Object.assign(this.server, { prefix: this.machine.enter, serverPrefix: user });
    await this.server.start();
    await this.run('out');
  }

  async run(name: string, spec: Parameters<typeof pod>[2] = {}): Promise<void> {
    const sleeping = shell('exec sleep infinity');
    await this.server.apply(pod(name, sleeping, { terminationGracePeriodSeconds: 0, ...spec }));
    await this.server.kubectl('wait', '--for=condition=Ready', `pod/${name}`, '--timeout=60s');
  }

  async stop(): Promise<void> {
    await this.server.dispose();
    await this.machine.stop();
  }

  /** Output of a command in a pod, which need not succeed. */
  async exec(argv: readonly string[], name = 'out'): Promise<string> {
    const { stdout, stderr } = await this.server.run(['exec', name, '--', ...argv]);
    return stdout + stderr;
  }

  /** Result by target (`address port`). */
  async connect(...targets: readonly string[]): Promise<Record<string, string>> {
    const output = await this.exec([process.execPath, '--eval', CONNECT, '--', ...targets]);
    const lines = output.trimEnd().split('\n');
    return Object.fromEntries(
      lines.map((line) => {
        const [host, port, ...result] = line.split(' ');
        return [`${host} ${port}`, result.join(' ')];
      }),
    );
  }

  async addressOf(name: string, from = 'out'): Promise<string> {
    const { stdout } = await this.server.run(['exec', from, '--', 'getent', 'ahostsv4', name]);
    return stdout.split(' ')[0] ?? '';
  }
}
