import { expect, test } from 'vitest';
import { seededRandom } from '../../../core/base/random.ts';
import { isOwnAddress, Login } from './login.ts';

const tokenOf = (link: string) => link.split('token=')[1]!;

test('a login link works only once, and only while it is the newest', () => {
  const login = new Login(seededRandom(1));
  const older = tokenOf(login.invite());
  const newer = tokenOf(login.invite());
  expect(login.redeem(older)).toBeUndefined();
  const [cookie] = login.redeem(newer)!.split(';');
  expect(login.redeem(newer)).toBeUndefined();
  expect(login.knows({ cookie: `other=1; ${cookie}` })).toBe(true);
  expect([login.knows({}), login.knows({ cookie: `${cookie}x` })]).toEqual([false, false]);
});

test.each([
  [{ host: '127.0.0.1:80' }, true],
  [{ host: 'localhost:9000', origin: 'http://localhost:9000' }, true],
  [{ host: 'localhost.example.com' }, false],
  [{ host: '127.0.0.1:80', origin: 'http://127.0.0.1:81' }, false],
  [{}, false],
])('isOwnAddress() for the headers %j is %s', (headers, expected) => {
  expect(isOwnAddress(headers)).toBe(expected);
});
