import { describe, expect, test } from 'vitest';
import { proxyFor } from './proxy.ts';

const proxy = 'http://proxy.lan:3128';
const leads = (url: string, noProxy: string) =>
  proxyFor(new URL(url), { HTTPS_PROXY: proxy, HTTP_PROXY: proxy, NO_PROXY: noProxy }) !==
  undefined;

describe('which proxy leads there', () => {
  test('HTTP and HTTPS each use their own proxy variable, in upper or lower case', () => {
    const env = { https_proxy: 'secure.lan:1', HTTP_PROXY: 'http://plain.lan:2' };
    expect(proxyFor(new URL('https://ghcr.io/v2'), env)?.href).toBe('http://secure.lan:1/');
    expect(proxyFor(new URL('http://reg.lan/v2'), env)?.href).toBe('http://plain.lan:2/');
    expect(proxyFor(new URL('https://ghcr.io/v2'), {})).toBeUndefined();
  });

  test.each(['http://localhost:5000', 'http://127.8.0.1', 'https://[::1]:5000'])(
    'the loopback address %s is reached without a proxy',
    (url) => {
      expect(leads(url, '')).toBe(false);
    },
  );

  test.each([
    ['https://ghcr.io', '*'],
    ['https://ghcr.io', 'quay.io, ghcr.io'],
    ['https://a.reg.lan', 'reg.lan'],
    ['https://a.reg.lan', '.reg.lan'],
    ['https://a.reg.lan', '*.reg.lan'],
    ['https://REG.lan:5000', 'reg.lan:5000'],
    ['https://reg.lan', 'reg.lan:443'],
    ['https://10.1.2.3', '10.0.0.0/8'],
    ['https://10.1.2.3:5000', '10.1.2.3'],
    ['https://[fd00::1]:5000', 'fd00::/8'],
    ['https://[fd00::1]:5000', '[fd00::1]:5000'],
    ['https://[fd00::1]:5000', 'fd00::1'],
  ])('%s is exempt by NO_PROXY=%s', (url, noProxy) => {
    expect(leads(url, noProxy)).toBe(false);
  });

  test.each([
    ['https://reg.lan', '.reg.lan'],
    ['https://myreg.lan', 'reg.lan'],
    ['https://reg.lan:5000', 'reg.lan:443'],
    ['https://11.1.2.3', '10.0.0.0/8'],
    ['https://reg.lan', '10.0.0.0/8'],
    ['https://10.1.2.3', '10.0.0.0/99'],
    ['https://reg.lan', ' , ,'],
  ])('%s is not exempt by NO_PROXY=%s', (url, noProxy) => {
    expect(leads(url, noProxy)).toBe(true);
  });

  test('an invalid proxy variable is reported without its password', () => {
    const attempt = () => proxyFor(new URL('https://x.io'), { HTTPS_PROXY: 'ftp://me:geheim@x' });
    expect(attempt).toThrow('the environment variable HTTPS_PROXY is not the URL of an HTTP proxy');
  });
});
