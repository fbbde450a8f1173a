// Damages one file on a volume of the embedded cluster. The damage is done from a short-lived pod,
// so that neither a path nor a symlink can lead to a file of the host.
import type { Pod } from '../../core/api/generated/types.ts';
import { nameOf } from '../../core/api/meta/object.ts';
import { ignoring, isNotFound } from '../../core/api/meta/status-error.ts';
import { pods } from '../../core/api/resources.ts';
import { foregroundClock } from '../../core/base/clock.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import type { Client } from '../../core/client/client.ts';
import { poll } from '../../core/client/poll.ts';
import { writable } from '../../core/volume-guard/plan/reason.ts';
import { podsOfClaims } from './replace-volume.ts';

export interface FileDamage {
  readonly namespace: string;
  readonly claim: string;
  /** Relative to the top of the volume. */
  readonly file: string;
  readonly how: 'truncate' | 'flip-bit';
  /** Only this many bytes at the start of the file count as its data. */
  readonly withinBytes?: number | undefined;
  readonly labels?: Readonly<Record<string, string>>;
}

const WAIT_MS_MAX = 60_000;

/**
 * The script that damages a file in the middle of its data. It ignores trailing zeros, with which
 * databases preallocate space.
 */
const PROGRAM = `const fs = require('node:fs');
const [how, file, within] = process.argv.slice(1);
const say = (text) => fs.writeFileSync('/dev/termination-log', text);
try {
  const path = require('node:path').join('/volume', require('node:path').join('/', file));
  const fd = fs.openSync(path, 'r+');
  const block = Buffer.alloc(65536);
  let end = Math.min(fs.fstatSync(fd).size, Number(within));
  for (let last = -1; end > 0 && last < 0; end += last + 1) {
    const length = Math.min(block.length, end);
    fs.readSync(fd, block, 0, length, (end -= length));
    last = block.subarray(0, length).findLastIndex(Boolean);
  }
  if (end === 0) throw new Error('it has no data');
  const middle = Math.floor(end / 2);
  fs.readSync(fd, block, 0, 1, middle);
  if (how === 'truncate') fs.ftruncateSync(fd, middle);
  else fs.writeSync(fd, Buffer.of(block[0] ^ 1), 0, 1, middle);
  fs.fsyncSync(fd);
  say(String(middle));
} catch (error) {
  say(error.code ?? error.message);
  process.exitCode = 1;
}`;

/** Returns the offset of the damage. Throws OrdinalError `ORD_BREAK`. */
export async function damageFile(client: Client, damage: FileDamage): Promise<number> {
  const { namespace, claim, file } = damage;
  const api = client.resource(pods);
  const [user] = await podsOfClaims(client, namespace, [claim]);
  const name = {
    namespace,
    name: nameOf(await api.create(damagingPod(damage, user?.spec?.nodeName))),
  };
  try {
    const look = async () =>
      (await api.get(name)).status?.containerStatuses?.[0]?.state?.terminated;
    const { last } = await poll(look, Boolean, {
      clock: foregroundClock,
      timeoutMs: WAIT_MS_MAX,
      intervalMs: 50,
    });
    if (last?.exitCode === 0) return Number(last.message);
    const cause = last
      ? (last.message ?? `exit code ${last.exitCode}`)
      : 'no pod could mount the PVC';
    const text =
      cause === 'ENOENT'
        ? 'it does not exist; the path is relative to the top of the volume, without its mount path'
        : cause;
    throw new OrdinalError('ORD_BREAK', `cannot damage ${file} on pvc/${claim}: ${text}`);
  } finally {
    await api.delete(name, { gracePeriodSeconds: 1 }).catch(ignoring(isNotFound));
  }
}

function damagingPod(
  { namespace, claim, file, how, withinBytes = Infinity, labels }: FileDamage,
  nodeName: string | undefined,
): Pod {
  const container = {
    name: 'damage',
    image: 'host',
    // Kubernetes expands $(NAME) in a command, and turns $$ into $.
    command: ['node', '-e', PROGRAM, how, file.replaceAll('$', '$$$$'), String(withinBytes)],
    volumeMounts: [
      { name: 'volume', mountPath: writable('/volume', { is: 'asked', by: 'break or check' }) },
    ],
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, generateName: 'ordinal-damage-', labels },
    spec: {
      nodeName,
      restartPolicy: 'Never',
      automountServiceAccountToken: false,
      tolerations: [{ operator: 'Exists' }],
      containers: [container],
      volumes: [{ name: 'volume', persistentVolumeClaim: { claimName: claim } }],
    },
  };
}
