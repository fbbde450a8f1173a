// The advice with which a copy and a move refuse to separate members from their peers or passwords.
import { join } from 'node:path';
import { expect } from 'vitest';
import { TIMEOUT } from '../backups.ts';
import type { Scenario } from '../scenario.ts';
import { SLEEP } from '../test-set.ts';
import { STS, type Problem } from './situation.ts';
import { paste, quotedIn, runOrdinal } from './user.ts';

const joiningCopy: Scenario & Pick<Problem, 'declines'> = {
  name: 'joining-copy',
  images: ['node'],
  // The advice is another command, so the first one stays refused, and offers it again.
  declines: /--isolated/,
  async run(stage) {
    const { db, namespace, directory } = stage;
    const rehearsal = await stage.otherNamespace();
    const script = `etcd() { ${SLEEP}; }\netcd --initial-cluster a=http://db-0.db.${namespace.name}.svc`;
    await db.start(2, { ...STS, container: { command: ['sh', '-c', script] } });
    const source = join(directory, 'SOURCE');
    await namespace.ordinal('backup', source, db.word, ...TIMEOUT);
    const copying = ['restore', source, db.word, '--new-namespace', rehearsal.name];
    const { code, stderr } = await runOrdinal(stage, ...copying);
    expect(code, stderr).toBe(1);
    const advised = quotedIn(stderr);
    if (stage.cluster.kind === 'real') {
      await expect(paste(stage, advised)).rejects.toThrow(
        /does not enforce NetworkPolicies.*add --may-reach-original/,
      );
      await paste(stage, [`${advised.at(-1)} --may-reach-original`]);
    } else await paste(stage, advised);
    await db.copyIn(rehearsal).running([0, 1]);
    await db.copyIn(rehearsal).expectData([0, 1]);
  },
};

const changedSecret: Scenario = {
  name: 'move-back-secret',
  needsPeer: true,
  images: ['node'],
  async run(stage) {
    const { db, namespace } = stage;
    const peer = await stage.peerNamespace();
    await namespace.kubectl('create', 'secret', 'generic', 'db', '--from-literal=PASSWORD=first');
    await db.start(1, { ...STS, container: { envFrom: [{ secretRef: { name: 'db' } }] } });
    const { context, api } = peer.cluster;
    const move = ['move', db.word, '--to', context, '--other-kubeconfig', api.kubeconfig];
    await namespace.ordinal(...move, ...TIMEOUT);
    await peer.kubectl('patch', 'secret/db', '-p', '{"stringData":{"PASSWORD":"second"}}');
    const { code, stderr } = await runOrdinal(stage, ...move, '--back');
    expect(code, stderr).toBe(1);
    await paste(stage, stderr.match(/(?<=^ {2}).*/gm) ?? []);
    await namespace.ordinal(...move, ...TIMEOUT, '--back');
    await db.running([0]);
    expect(await namespace.shell('db-0', 'echo $PASSWORD')).toBe('second');
  },
};

export const memberRefusals = [joiningCopy, changedSecret];
