import { describe, expect, it } from 'vitest';
import { isResourcePath, isQueryParameterTrue, parseRequestInfo } from './request-info.ts';

function parse(method: string, target: string) {
  const url = new URL(target, 'https://localhost');
  return parseRequestInfo({ method, path: url.pathname, query: url.searchParams });
}

describe('parseRequestInfo()', () => {
  it.each([
    ['GET', '/api/v1/pods', 'list', ['', 'v1', 'pods', '', '', '']],
    ['GET', '/api/v1/namespaces', 'list', ['', 'v1', 'namespaces', '', '', '']],
    ['GET', '/api/v1/namespaces/a', 'get', ['', 'v1', 'namespaces', '', 'a', '']],
    [
      'PUT',
      '/api/v1/namespaces/a/finalize',
      'update',
      ['', 'v1', 'namespaces', '', 'a', 'finalize'],
    ],
    ['GET', '/api/v1/namespaces/a/pods', 'list', ['', 'v1', 'pods', 'a', '', '']],
    ['DELETE', '/api/v1/namespaces/a/pods', 'deletecollection', ['', 'v1', 'pods', 'a', '', '']],
    ['GET', '/api/v1/namespaces/a/pods/p/log', 'get', ['', 'v1', 'pods', 'a', 'p', 'log']],
    [
      'PATCH',
      '/apis/apps/v1/namespaces/a/statefulsets/w/',
      'patch',
      ['apps', 'v1', 'statefulsets', 'a', 'w', ''],
    ],
    [
      'GET',
      '/api/v1/namespaces/a/configmaps/a%2Eb',
      'get',
      ['', 'v1', 'configmaps', 'a', 'a.b', ''],
    ],
    ['GET', '/api/v1/pods?watch=1', 'watch', ['', 'v1', 'pods', '', '', '']],
    ['GET', '/api/v1/pods?watch=false', 'list', ['', 'v1', 'pods', '', '', '']],
  ])(
    'parses the request %s %s as the verb %s',
    (method, target, verb, [group, version, resource, namespace, name, sub]) => {
      expect(parse(method, target)).toEqual({
        verb,
        group,
        version,
        resource,
        namespace,
        name,
        subresource: sub,
      });
    },
  );

  it('API-520: GET of a name with watch=true is a plain get', () => {
    expect(parse('GET', '/api/v1/nodes/n?watch=true')?.verb).toBe('get');
  });

  it('API-521: a legacy /watch/ path has the verb watch', () => {
    const info = parse('GET', '/api/v1/watch/namespaces/a/configmaps');
    expect(info).toMatchObject({ verb: 'watch', namespace: 'a', resource: 'configmaps' });
  });

  it('API-302: refuses an unsupported HTTP method, such as OPTIONS', () => {
    expect(() => parse('OPTIONS', '/api/v1/pods')).toThrow('does not allow this method');
  });

  it.each(['HEAD', 'OPTIONS'])(
    'API-708: the method %s is accepted on a proxy path, with the verb get',
    (method) => {
      expect(parse(method, '/api/v1/namespaces/a/pods/p/proxy/x')?.verb).toBe('get');
    },
  );

  it('API-319: a path with invalid percent-encoding is a bad request', () => {
    expect(() => parse('GET', '/api/v1/namespaces/%zz')).toThrow('invalid URL escape');
  });
});

describe('isResourcePath()', () => {
  it('is false for discovery paths and /version', () => {
    for (const path of [
      '/',
      '/api',
      '/api/v1',
      '/apis',
      '/apis/apps',
      '/apis/apps/v1',
      '/version',
    ]) {
      expect(isResourcePath(path)).toBe(false);
    }
    expect(isResourcePath('/apis/apps/v1/statefulsets')).toBe(true);
  });
});

describe('isQueryParameterTrue()', () => {
  it('API-501: is true for every value except false and 0', () => {
    expect(['1', 'true', 'T', '', 'yes'].map(isQueryParameterTrue)).toEqual([
      true,
      true,
      true,
      true,
      true,
    ]);
    expect(['0', 'false', 'FALSE', null].map(isQueryParameterTrue)).toEqual([
      false,
      false,
      false,
      false,
    ]);
  });
});
