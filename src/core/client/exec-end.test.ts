// A broken stream is never a success. The server here behaves as Kubernetes does: with protocol v5
// it reports `Success` when its connection to the kubelet breaks, and with v4 it only closes.
import { spawn } from 'node:child_process';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { WebSocketServer, type WebSocket } from 'ws';
import { execInPod, type ExecCommand } from './exec.ts';

const SUCCESS = { status: 'Success' };
const exitStatus = (code: number) => ({
  reason: 'NonZeroExitCode',
  details: { causes: [{ reason: 'ExitCode', message: `${code}` }] },
});

/** The pod `broken` loses its kubelet at the first output, and `distroless` has no shell. */
function serve(socket: WebSocket, url: URL) {
  const send = (channel: number, bytes: Buffer) =>
    socket.send(Buffer.concat([Buffer.of(channel), bytes]));
  const end = (status?: object) => {
    if (status) send(3, Buffer.from(JSON.stringify(status)));
    socket.close(1000);
  };
  const [program = '', ...words] = url.searchParams.getAll('command');
  if (url.pathname.includes('distroless') && program === 'sh') {
    return end({ status: 'Failure', message: '"sh": executable file not found in $PATH' });
  }
  // BusyBox replaces the shell by its last command, unless that is built in.
  if (url.pathname.includes('containerd'))
    words[1] = words[1]!.replace(/; (?!exit)([^;]*)$/, '; exec $1');
  const child = spawn(program, words, { env: { ...process.env, 'discovery.type': 'a *\nb\n' } });
  child.stdin.on('error', () => {});
  socket.on('message', (frame: Buffer) =>
    frame[0] === 255 ? child.stdin.end() : child.stdin.write(frame.subarray(1)),
  );
  // containerd closes when the output has ended, and unread input then resets the connection.
  child.stderr.on('end', () => {
    const isUnread = !child.stdin.writableEnded || child.stdin.writableLength > 0;
    if (url.pathname.includes('containerd') && isUnread) socket.terminate();
  });
  socket.on('close', () => child.stdin.end());
  child.stderr.on('data', (piece: Buffer) => send(2, piece));
  child.stdout.on('data', (piece: Buffer) => {
    if (!url.pathname.includes('broken')) return send(1, piece);
    end(socket.protocol.startsWith('v5') ? SUCCESS : undefined);
  });
  child.on('close', (code) => end(code ? exitStatus(code) : SUCCESS));
}

const streams = new WebSocketServer({ noServer: true });
const api = createServer().on('upgrade', (request, socket, head) => {
  const url = new URL(request.url ?? '', 'http://api');
  if (!url.pathname.includes('two-containers')) {
    return streams.handleUpgrade(request, socket, head, (opened) => serve(opened, url));
  }
  const body = url.pathname.includes('two-containers-waiting')
    ? 'container not found ("db")'
    : JSON.stringify({ message: 'a container name must be specified' });
  socket.end(`HTTP/1.1 400 Bad Request\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
});
beforeAll(() => new Promise<void>((resolve) => void api.listen(0, '127.0.0.1', resolve)));
afterAll(() => void api.close());

async function run(pod: string, command: string[], stdin?: ExecCommand['stdin']) {
  const server = `http://127.0.0.1:${(api.address() as AddressInfo).port}`;
  const call = { namespace: 'default', pod, command, ...(stdin === undefined ? {} : { stdin }) };
  const { exitCode, stdout, stderr } = await execInPod({ server }, call);
  return [exitCode, stdout.toString(), stderr.toString()];
}

async function* pieces() {
  yield* [Buffer.from('one '), Buffer.from('two')];
}

test('a command with input returns its own output and exit code', async () => {
  const command = ['sh', '-c', 'cat; printf "%s" "$0" >&2; exit 3', 'a $word'];
  expect(await run('db-0', command, pieces())).toEqual([3, 'one two', 'a $word']);
  expect(await run('db-0', ['cat'], 'text')).toEqual([0, 'text', '']);
});

test('a broken stream is an error, with or without input', async () => {
  await expect(run('broken', ['sh', '-c', 'echo begun; cat'])).rejects.toThrow('broke before');
  const neverEnds = async function* () {
    yield Buffer.from('begun');
    await new Promise(() => {});
  };
  await expect(run('broken', ['cat'], neverEnds())).rejects.toThrow('broke before');
});

test('a container without a shell still gets all of its input', async () => {
  expect(await run('distroless', ['cat'], pieces())).toEqual([0, 'one two', '']);
});

test('a refused exec request fails with the reason from the server', async () => {
  await expect(run('two-containers', ['true'])).rejects.toThrow(
    'a container name must be specified (HTTP 400)',
  );
});

test('with `tailBytes`, only the end of each stream is kept', async () => {
  const server = `http://127.0.0.1:${(api.address() as AddressInfo).port}`;
  const command = ['sh', '-c', 'seq 100000; seq 200000 >&2'];
  const call = { namespace: 'default', pod: 'db-0', command, tailBytes: 7 };
  const { stdout, stderr } = await execInPod({ server }, call);
  expect([stdout.toString(), stderr.toString()]).toEqual(['100000\n', '200000\n']);
});

test("a refused exec request fails with a kubelet's plain text", async () => {
  await expect(run('two-containers-waiting', ['true'])).rejects.toThrow('container not found');
});

test.runIf(process.platform === 'linux')(
  'a command with input has the variables that a shell drops',
  async () => {
    expect(await run('db-0', ['printenv', 'discovery.type'], '')).toEqual([0, 'a *\nb\n\n', '']);
  },
);

test('a command that fails early ends with its message, although input is still to come', async () => {
  const endless = async function* () {
    yield Buffer.alloc(2 ** 20);
    await new Promise(() => {});
  };
  expect(await run('db-0', ['sh', '-c', 'echo no >&2; exit 4'], endless())).toEqual([
    4,
    '',
    'no\n',
  ]);
});

test('the output of a command that fails early stays open until its input is read', async () => {
  // The line makes sure that the large rest is on its way.
  const command = ['sh', '-c', 'read -r line; echo no >&2; exit 4'];
  const input = `line\n${'x'.repeat(2 ** 22)}`;
  expect(await run('containerd', command, input)).toEqual([4, '', 'no\n']);
});
