// Stands in for `cassandra` and `nodetool` where there is no JDK: a folder that all pods share is
// the gossip, and statements are only noted. It refuses what Cassandra would get wrong or refuse.
import { createHash, randomUUID } from 'node:crypto';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { connect } from 'node:net';
import { createServer } from 'node:tls';

const [program, verb, ...words] = process.argv.slice(2);
const { POD_IP, CASSANDRA_CONF, JVM_EXTRA_OPTS, HOSTNAME } = process.env;
const read = (path) => readFileSync(path, 'utf8');
const keys = read('/ordinal/tls/keystore.pem');
// Who has the same keys is in the same ring.
const ring = `/stand-in/ring-${createHash('sha256').update(keys).digest('hex').slice(0, 8)}`;
const ID = '/var/lib/cassandra/stand-in-id';
const note = (text) => appendFileSync('/stand-in/calls', `${HOSTNAME}: ${text}\n`);
const members = () => readdirSync(ring).map((id) => ({ id, address: read(`${ring}/${id}`) }));

function start() {
  const config = read(`${CASSANDRA_CONF}/cassandra.yaml`);
  if (config.includes('"broken"')) {
    console.log('Exception encountered during startup: Invalid yaml. Please remove [broken]');
    process.exit(3);
  }
  mkdirSync(ring, { recursive: true });
  if (!existsSync(ID)) {
    const address = /replace_address_first_boot=(\S+)/.exec(JVM_EXTRA_OPTS)?.[1];
    const former = members().find((member) => member.address === address);
    if (former) rmSync(`${ring}/${former.id}`);
    const isSeed = config.includes(`${HOSTNAME}.`);
    note(former ? `replaces ${former.id}` : isSeed ? 'starts without data' : 'fetches data');
    writeFileSync(ID, randomUUID());
  }
  writeFileSync(`/stand-in/${HOSTNAME}`, POD_IP);
  renameSync(`/stand-in/${HOSTNAME}`, `${ring}/${read(ID)}`);
  process.on('SIGTERM', () => process.exit());
  createServer({ key: keys, cert: keys }, (socket) => {
    socket.on('error', () => {});
    socket.on('data', (frame) => {
      if (frame[4] === 7) note(frame.toString('utf8', 13, frame.length - 3));
      // STARTUP is answered by AUTHENTICATE, a login by AUTH_SUCCESS, a query by RESULT.
      socket.write(Buffer.of(0x84, 0, 0, 0, { 1: 3, 15: 16, 7: 8 }[frame[4]], 0, 0, 0, 0));
    });
  }).listen(9042);
}

const answers = (address) =>
  new Promise((resolve) => {
    const socket = connect({ host: address, port: 9042, timeout: 1000 });
    const end = (isUp) => () => resolve(isUp, socket.destroy());
    socket.on('connect', end(true)).on('error', end(false)).on('timeout', end(false));
  });

if (program === 'cassandra') start();
else if (verb === 'info') console.log(`ID                     : ${read(ID)}`);
else if (verb.startsWith('invalidate')) process.exit(); // it caches no roles
else if (verb === 'describecluster') {
  console.log('\tsystem_auth -> Replication class: NetworkTopologyStrategy {dc1=3}');
} else if (verb === 'status') {
  for (const { id, address } of members()) {
    console.log(`${(await answers(address)) ? 'U' : 'D'}N  ${address}  1 KiB  16  ?  ${id}  a`);
  }
} else {
  note([verb, ...words].join(' '));
  if (verb === 'decommission') rmSync(`${ring}/${read(ID)}`, { force: true });
}
