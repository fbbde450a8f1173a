// The client's side of SCRAM-SHA-256 (RFC 7677): the login of MongoDB, PostgreSQL and Kafka.
import { createHash, createHmac, pbkdf2, randomBytes } from 'node:crypto';
import { promisify } from 'node:util';

const hmac = (key: Buffer, text: string) => createHmac('sha256', key).update(text).digest();

/**
 * Matches the server's first message. The iteration count is limited to six digits, so that a
 * server cannot make the client compute indefinitely.
 */
const CHALLENGE = /^r=([^,]+),s=([^,]+),i=(\d{4,6})$/;

/**
 * `say` sends the first or the final client message, and returns the server's reply. Also throws if
 * the server cannot prove that it knows the password. The password is not normalized.
 */
export async function logInByScram(
  { user, password }: { readonly user: string; readonly password: string },
  say: (message: string, isFirst: boolean) => Promise<string>,
): Promise<void> {
  const nonce = randomBytes(18).toString('base64');
  const first = `n=${user.replaceAll('=', '=3D').replaceAll(',', '=2C')},r=${nonce}`;
  const challenge = await say(`n,,${first}`, true);
  const [, both = '', salt = '', rounds] = CHALLENGE.exec(challenge) ?? [];
  if (!both.startsWith(nonce)) throw new Error('the login was not answered');
  const salting = [Buffer.from(salt, 'base64'), Number(rounds), 32, 'sha256'] as const;
  const salted = await promisify(pbkdf2)(password, ...salting);
  const said = `${first},${challenge},c=biws,r=${both}`;
  const key = hmac(salted, 'Client Key');
  const signature = hmac(createHash('sha256').update(key).digest(), said);
  const proof = Buffer.from(key.map((byte, index) => byte ^ (signature[index] ?? 0)));
  const verifier = await say(`c=biws,r=${both},p=${proof.toString('base64')}`, false);
  if (verifier === `v=${hmac(hmac(salted, 'Server Key'), said).toString('base64')}`) return;
  throw new Error('the server does not know the password');
}
