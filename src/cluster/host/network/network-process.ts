// The network process, which relays a cluster's egress traffic and answers its DNS queries. It runs
// in the host's network, outlives the server that started it, and then serves the next server.
import { rmSync, watchFile } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { errorMessage } from '../../../core/base/errors.ts';
import { readLines, writeLine, type ServerMessage } from '../../net/control-channel.ts';
import { isAlive } from '../../node/runtime/process-identity.ts';
import { clusterNamespaceHolder } from '../../node/runtime/sandbox/cluster-namespace.ts';
import { programBuildHash } from '../program-path.ts';
import { RESOLV_CONF } from './machine-files.ts';
import {
  controlSocketPath,
  forgetNetworkProcess,
  recordNetworkProcess,
  markNetworkProcessRetired,
} from './network-files.ts';
import { machineDns, openNetworkService, type NetworkService } from './network-service.ts';

/** The interval between checks that the cluster still exists. */
const POLL_MS = 10_000;
/** Polls resolv.conf, so that new pods get the host's current search domains. */
const RESOLV_CONF_POLL_MS = 2000;
/** How long to wait for the server that started this process, which normally connects at once. */
const FIRST_ORDER_MS = 30_000;

const BUILD = programBuildHash('network-process');
const [runtimeDir = ''] = process.argv.slice(2);
const path = controlSocketPath(runtimeDir);
let service: Promise<NetworkService> | undefined;
let isRetired = false;
/** The server connection that last sent a configuration. */
let orderer: Socket | undefined;

recordNetworkProcess(runtimeDir);
rmSync(path, { force: true });
const control = createServer((server) => {
  server.on('error', () => {});
  writeLine(server, { kind: 'hello', build: BUILD });
  readLines<ServerMessage>(server, (message) => void obey(server, message).catch(fail));
});
control.listen(path);
setTimeout(() => {
  if (!service) end();
}, FIRST_ORDER_MS).unref();
// Read the identity of the namespace's holder process only once, because the data directory may
// later be replaced by an older copy.
const holder = clusterNamespaceHolder(runtimeDir);
setInterval(() => {
  if (!isAlive(holder)) end();
}, POLL_MS).unref();
watchFile(RESOLV_CONF, { interval: RESOLV_CONF_POLL_MS, persistent: false }, () => {
  if (orderer) writeLine(orderer, { kind: 'dns', dns: machineDns() });
});

async function obey(server: Socket, message: ServerMessage): Promise<void> {
  switch (message.kind) {
    case 'serve': {
      orderer = server;
      service ??= openNetworkService(runtimeDir, message, (owner, problems) => {
        if (orderer) writeLine(orderer, { kind: 'doors', owner, problems });
      });
      const dns = await (await service).serve(message);
      return writeLine(server, { kind: 'serving', dns });
    }
    case 'names':
      return (await service)?.rename(message.owner, message.records);
    case 'traffic':
      return (await service)?.redirect(message.owner, message.traffic);
    case 'carrier':
      return (await service)?.setCarrier(message.isKernel);
    case 'linked':
      return (await service)?.setLinked(message.networks);
    case 'retire':
      return await retire(server);
    case 'end':
      return end();
  }
}

/** Lets a successor take over; the pods' open connections continue. */
async function retire(server: Socket): Promise<void> {
  if (isRetired) return;
  isRetired = true;
  markNetworkProcessRetired(runtimeDir);
  const ended = (await service)?.retire();
  control.close();
  rmSync(path, { force: true });
  server.end(); // a successor may start now
  await ended;
  end();
}

function end(): never {
  const isOurs = [undefined, holder?.pid].includes(clusterNamespaceHolder(runtimeDir)?.pid);
  if (!isRetired && isOurs) rmSync(path, { force: true });
  forgetNetworkProcess(runtimeDir);
  process.exit();
}

function fail(error: unknown): never {
  process.stderr.write(`${errorMessage(error)}\n`);
  return end();
}
