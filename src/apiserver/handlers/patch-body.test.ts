import { expect, test } from 'vitest';
import { createTestApi } from '../testing/test-api.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';

test.each(['merge', 'strategic-merge'])(
  'API-603: an undefined member of a %s patch changes nothing, as over the network',
  async (type) => {
    const api = await createTestApi();
    await api.ok(`POST ${MAPS}`, { metadata: { name: 'm', annotations: { kept: 'yes' } } });
    await api.handler({
      method: 'PATCH',
      path: `${MAPS}/m`,
      query: new URLSearchParams(),
      user: { name: 'admin', uid: '', groups: ['system:masters'] },
      body: { metadata: { annotations: undefined, labels: { added: 'yes' } } },
      contentType: `application/${type}-patch+json`,
      userAgent: 'test',
      signal: () => new AbortController().signal,
    });
    const { body } = await api.call(`GET ${MAPS}/m`);
    expect(body.metadata).toMatchObject({ annotations: { kept: 'yes' }, labels: { added: 'yes' } });
  },
);
