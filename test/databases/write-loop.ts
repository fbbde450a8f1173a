// What the programs of a VerifyingClient share. They run in a pod, and write while /tmp/address
// names a database.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';

/** A connection that stays open would never see a wrong certificate. */
const WRITES_PER_CONNECTION = 20;
const GAP_MS = 250;
export const FIRST_ID = 1000;
export const FIRST_APPLICATION_ID = 1_000_000;

interface Target {
  readonly address: string;
  readonly username: string;
  readonly password: string;
  readonly ca: string;
}

interface Connection {
  write(id: number): Promise<unknown>;
  close(): unknown;
}

type Connect = (target: Target) => Promise<Connection>;

const read = (path: string) => (existsSync(path) ? readFileSync(path, 'utf8').trim() : '');
const log = (who: string, text: unknown) =>
  appendFileSync('/tmp/log', `${new Date().toISOString()} ${who} ${String(text)}\n`);

const targetOf = (address: string, login: string): Target => ({
  address,
  username: read(`/${login}/username`),
  password: read(`/${login}/password`),
  ca: read('/ca/ca.crt'),
});

async function write(connection: Connection, id: number): Promise<void> {
  await connection.write(id);
  appendFileSync('/tmp/acknowledged', `${id} ${Date.now()}\n`);
}

/** Connects again and again, each time with the present login and CA. */
export async function writeWithNewClients(connect: Connect): Promise<never> {
  for (let id = FIRST_ID; ; await pause(GAP_MS)) {
    const address = read('/tmp/address');
    if (!address) continue;
    let connection: Connection | undefined;
    try {
      connection = await connect(targetOf(address, 'login'));
      for (
        let count = 0;
        count < WRITES_PER_CONNECTION && read('/tmp/address') === address;
        count++
      ) {
        await write(connection, ++id);
        await pause(GAP_MS);
      }
    } catch (error) {
      log('new client:', error);
    }
    await connection?.close();
  }
}

/** Each line of /tmp/restarts allows one restart, as soon as the pod sees what it names. */
function restartFor(target: Target, now: Target, done: readonly string[]): string | undefined {
  const isDue = (what: string) =>
    read('/tmp/restarts')
      .split('\n')
      .filter((line) => line === what).length > done.filter((one) => one === what).length;
  const authorities = now.ca.match(/-----BEGIN[^-]+-----[^-]+/g) ?? [];
  if (authorities.some((authority) => !target.ca.includes(authority)) && isDue('ca')) return 'ca';
  if (now.password !== target.password && isDue('password')) return 'password';
  return now.address === target.address ? undefined : 'address';
}

/** Keeps one client, whatever its errors are, until the user restarts the application. */
export async function writeAsApplication(connect: Connect): Promise<never> {
  const restarts: string[] = [];
  let running: { target: Target; connection: Connection } | undefined;
  for (let id = FIRST_APPLICATION_ID; ; await pause(GAP_MS)) {
    const address = read('/tmp/address');
    if (!address) continue;
    const now = targetOf(address, 'application');
    const reason = running && restartFor(running.target, now, restarts);
    if (reason) {
      log('application:', `restarts for a new ${reason}`);
      restarts.push(reason);
      await running?.connection.close();
      running = undefined;
    }
    try {
      running ??= { target: now, connection: await connect(now) };
      await write(running.connection, ++id);
    } catch (error) {
      log('application:', error);
    }
  }
}
