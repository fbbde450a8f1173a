// Changes the keyfile without an outage: the members restart with both keys, and then with only
// the new one. The user writes `NAME-keyfile`, and the members mount `NAME-member-keys`.
import { BlockedError, nameConflict, needsAction, type Waiting } from 'ordinalset';
import { keyfileOf, storedSecretData } from './credentials.ts';
import { keyfileSecretName, memberKeysSecretName } from './names.ts';
import { isRunning, type MongoDBContext } from './observe.ts';
import type { ObservedReplicaSet } from './observed-replica-set.ts';
import { areAllPodsAtStage, stageOf } from './pod-stage.ts';

export interface MemberKeys {
  /** One key, or the old and the new one. Every running member accepts one of them. */
  readonly keys: readonly string[];
  readonly revision: number;
  /** Set while the members do not yet have the user's key as their only key, with the reason. */
  readonly wait?: Waiting | undefined;
}

type Known = Pick<ObservedReplicaSet, 'mongodb' | 'set' | 'pods'>;

/** mongod ignores white space in a key. */
export const keyWithoutWhitespace = (key: string) => key.replaceAll(/\s/g, '');
const isValid = (key: string) => /^[A-Za-z0-9+/=]{6,1024}$/.test(keyWithoutWhitespace(key));

const keyfileText = (keys: readonly string[]) =>
  keys.length === 1
    ? keys.join('')
    : keys.map((key) => `- "${keyWithoutWhitespace(key)}"\n`).join('');

function keysIn(keyfile: string): string[] {
  const listed = [...keyfile.matchAll(/^- "(.+)"$/gm)].map(([, key = '']) => key);
  return listed.length > 0 ? listed : [keyfile];
}

export async function syncMemberKeys(known: Known, context: MongoDBContext): Promise<MemberKeys> {
  const { mongodb, set } = known;
  const secret = await storedSecretData(mongodb, memberKeysSecretName(mongodb), context);
  if (secret.isForeign) throw nameConflict('Secret', memberKeysSecretName(mongodb), mongodb);
  const mounted = secret.data['key'] ? keysIn(secret.data['key']).at(-1) : undefined;
  const { key: wanted, wait: missing } = await keyfileOf(known, mounted, context);
  const { key = wanted, revision = stageOf(set?.spec?.template).keyfileRevision } = secret.data;
  const current = { keys: keysIn(key), revision: Number(revision) };
  if (!isValid(wanted)) {
    const message = `The key in Secret ${keyfileSecretName(mongodb)} is not used: it must have 6 to 1024 base64 characters. Correct it`;
    const wait = needsAction('InvalidKeyfile', message);
    if (secret.data['key'] === undefined) throw new BlockedError(wait);
    return { ...current, wait };
  }
  const next = nextKeys(known, current, wanted);
  await secret.write({ key: keyfileText(next.keys), revision: String(next.revision) });
  const wait = { reason: 'Updating', message: 'Changing the keyfile' };
  return { ...next, wait: hasOnly(next, wanted) ? missing : wait };
}

const hasOnly = ({ keys }: MemberKeys, wanted: string) =>
  keys.every((key) => keyWithoutWhitespace(key) === keyWithoutWhitespace(wanted));

function nextKeys(known: Known, current: MemberKeys, wanted: string): MemberKeys {
  const { keys, revision } = current;
  if (hasOnly(current, wanted)) return current;
  if (![...known.pods.values()].some(isRunning)) return { keys: [wanted], revision: revision + 1 };
  // Adding the new key does not wait for ready pods, because a member may be unready precisely
  // because it already has the new key.
  if (keys.length === 1) {
    const isRolledOut = [...known.pods.values()].every(
      (pod) => stageOf(pod).keyfileRevision === revision,
    );
    return isRolledOut ? { keys: [...keys, wanted], revision: revision + 1 } : current;
  }
  if (!areAllPodsAtStage(known, ({ keyfileRevision }) => keyfileRevision === revision))
    return current;
  // mongod takes two keys at most, so a third one waits for the next round.
  const isAccepted = keys.some((key) => keyWithoutWhitespace(key) === keyWithoutWhitespace(wanted));
  return { keys: isAccepted ? [wanted] : keys.slice(1), revision: revision + 1 };
}
