// The files by which a cluster starts at login.
import { expect, test } from 'vitest';
import { loginService, type LoginServiceOptions } from './login-service.ts';

const options: LoginServiceOptions = {
  platform: 'linux',
  home: '/home/ann',
  environment: { PATH: '/opt/100%/bin:/bin', EDITOR: 'vi', https_proxy: 'http://a:"b"@proxy' },
  root: '/data/$my "own" 5%',
  place: ['--data-dir', '/data/$my "own" 5%'],
  program: ['/usr/bin/node', '/opt/ordinal/bin/ordinal.js'],
};

test("the systemd unit quotes the command's arguments and sets its environment", () => {
  const { name, path, text } = loginService(options);
  expect(name).toMatch(/^ordinal\.[0-9a-f]{8}\.service$/);
  expect(path).toBe(`/home/ann/.config/systemd/user/${name}`);
  const lines = text.split('\n');
  expect(lines).toContain(
    String.raw`ExecStart="/usr/bin/node" "/opt/ordinal/bin/ordinal.js" "up" "--data-dir" "/data/$$my \"own\" 5%%"`,
  );
  expect(lines).toContain('Environment="PATH=/opt/100%%/bin:/bin"');
  expect(lines).toContain(String.raw`Environment="https_proxy=http://a:\"b\"@proxy"`);
  expect(text).not.toContain('EDITOR');
});

test('each cluster has a unit of its own', () => {
  const nameFor = (...place: string[]) => loginService({ ...options, place }).name;
  expect(nameFor()).toBe('ordinal.service');
  expect(nameFor('--name', 'two')).toBe('ordinal-two.service');
  expect(nameFor('--data-dir', '/a')).not.toBe(nameFor('--data-dir', '/b'));
});

test('on macOS the login service is a launch agent', () => {
  const place = ['--name', 'two'];
  const { path, text } = loginService({ ...options, platform: 'darwin', place, root: '/a&b' });
  expect(path).toBe('/home/ann/Library/LaunchAgents/dev.ordinal.two.plist');
  expect(text).toContain('<string>up</string>\n    <string>--name</string>');
  expect(text).toContain('<string>/a&amp;b/server.log</string>');
});
