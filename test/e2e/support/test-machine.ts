// A machine with a network of its own and an internet beside it, both made of namespaces: whatever
// a test sends stays there.
import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runCommand, type CommandResult, type RunOptions } from './kubectl.ts';
import { until } from './until.ts';

export const MACHINE_ADDRESS = '192.0.2.10';

/** $1 has the machine's resolv.conf and hosts; then the command that simulates the internet. */
const SET_UP = `set -e
dir=$1; shift
for name in resolv.conf hosts; do mount --bind "$dir/$name" "$(readlink -f /etc/$name)"; done
ip link set lo up
unshare --net sleep infinity &
internet=$!
while [ "$(readlink /proc/$internet/ns/net)" = "$(readlink /proc/$$/ns/net)" ]; do sleep 0.02; done
ip link add up0 type veth peer name eth0 netns $internet
ip -batch - <<END
addr add ${MACHINE_ADDRESS}/24 dev up0
link set up0 up
route add default via 192.0.2.1
END
nsenter --target $internet --net ip -batch - <<END
link set lo up
addr add 192.0.2.1/24 dev eth0
link set eth0 up
addr add 198.51.100.7/32 dev lo
addr add 198.51.100.53/32 dev lo
addr add 203.0.113.53/32 dev lo
addr add 169.254.169.254/32 dev lo
END
trap 'kill $internet; exit 0' TERM
nsenter --target $internet --net "$@" &
served=$!
trap 'kill $internet $served; exit 0' TERM
wait
`;

const RESOLV_CONF = 'nameserver 198.51.100.53\nnameserver 203.0.113.53\nsearch corp.test\n';

export class TestMachine {
  readonly #dir = mkdtempSync(join(tmpdir(), 'ordinal-machine-'));
  #holder: ChildProcess | undefined;

  async start(): Promise<this> {
    this.resolvConf();
    this.hosts('127.0.0.1 localhost\n127.0.0.1 app.test\n198.51.100.7 nas.test\n');
    const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user'];
    const internet = fileURLToPath(new URL('./internet.mjs', import.meta.url));
    const script = ['sh', '-c', SET_UP, 'sh', this.#dir, process.execPath, internet];
    const child = spawn('unshare', [...user, '--net', '--mount', ...script], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#holder = child;
    let output = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
    }
    await until('the internet of the test', () => output.includes('ready\n'), {
      show: () => output,
    });
    return this;
  }

  /** Command prefix that enters it. */
  get enter(): readonly string[] {
    const user = process.getuid?.() === 0 ? [] : ['--user', '--preserve-credentials'];
    return ['nsenter', '--target', `${this.#holder?.pid}`, ...user, '--net', '--mount'];
  }

  /** By default it has two name servers. */
  resolvConf(text = RESOLV_CONF): void {
    writeFileSync(join(this.#dir, 'resolv.conf'), text, { mode: 0o644 });
  }

  hosts(text: string): void {
    writeFileSync(join(this.#dir, 'hosts'), text, { mode: 0o644 });
  }

  run(argv: readonly string[], options: RunOptions = {}): Promise<CommandResult> {
    return runCommand([...this.enter, ...argv], options);
  }

  async stop(): Promise<void> {
    const ended = new Promise((resolve) => this.#holder?.once('exit', resolve));
    this.#holder?.kill('SIGTERM');
    await ended;
    rmSync(this.#dir, { recursive: true });
  }
}
