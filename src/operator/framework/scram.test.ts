import { createHash, createHmac, pbkdf2Sync } from 'node:crypto';
import { expect, test } from 'vitest';
import { logInByScram } from './scram.ts';

const hmac = (key: Buffer, text: string) => createHmac('sha256', key).update(text).digest();
const sha256 = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest();

/** The server's side of RFC 5802. An impostor accepts any proof. */
function serverOf(password: string, { isImpostor = false, rounds = 4096 } = {}) {
  const salted = pbkdf2Sync(password, 'salt', 4096, 32, 'sha256');
  const storedKey = sha256(hmac(salted, 'Client Key'));
  let transcript = '';
  return async (message: string, isFirst: boolean) => {
    if (isFirst) {
      const challenge = `r=${/,r=(.*)$/.exec(message)?.[1]}own,s=${btoa('salt')},i=${rounds}`;
      transcript = `${message.slice('n,,'.length)},${challenge}`;
      return challenge;
    }
    const [head, proof = ''] = message.split(',p=');
    const signed = `${transcript},${head}`;
    const signature = hmac(storedKey, signed);
    const clientKey = Buffer.from(proof, 'base64').map((byte, index) => byte ^ signature[index]!);
    if (!isImpostor && !sha256(clientKey).equals(storedKey)) throw new Error('wrong proof');
    return `v=${hmac(hmac(salted, 'Server Key'), signed).toString('base64')}`;
  };
}

const login = { user: 'a,b=c', password: 'pencil' };

test('the right password logs in, and another one does not', async () => {
  await expect(logInByScram(login, serverOf('pencil'))).resolves.toBeUndefined();
  await expect(logInByScram(login, serverOf('pen'))).rejects.toThrow('wrong proof');
});

test('SCRAM login fails if the server does not know the password, or demands too many iterations', async () => {
  await expect(logInByScram(login, serverOf('pen', { isImpostor: true }))).rejects.toThrow(
    'does not know',
  );
  await expect(logInByScram(login, serverOf('pencil', { rounds: 1e9 }))).rejects.toThrow(
    'not answered',
  );
});
